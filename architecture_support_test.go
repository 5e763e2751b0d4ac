package bastide_test

// These packages make what a user sends after a failure.
func init() {
	house["trace"] = room{nil, "every client logs its calls with it, so it knows none of them"}
	house["support"] = room{[]string{"estate", "talos/config"}, "it masks and packs what it is given, and asks no other system"}
	for name, imported := range map[string][]string{
		"scaleway/api": {"trace"}, "kube": {"trace"}, "talos": {"trace"}, "factory": {"trace"}, "image": {"trace"}, "addons": {"trace"},
		"cli": {"trace", "support", "keyvar"},
	} {
		house[name] = room{append(house[name].may, imported...), house[name].why}
	}
}
