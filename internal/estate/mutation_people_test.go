package estate

const (
	adaKey  = "age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p"
	benKey  = "age1lggyhqrw2nlhcxprm67z43rta597azn8gknawjehu9d9dl0jq3yqqvfafg"
	fullKey = "age1j49v4lzp8e66dgsc644cd6f7fky990agug9dhdux3ca2j6wu944sqsuhm6" // a recipient of the full example
)

func ada(fields string) string { return "[{name: ada, ageKey: " + adaKey + ", " + fields + "}]" }

func called(name string) string {
	return "[{name: " + name + ", ageKey: " + adaKey + ", role: reader}]"
}

// peopleMutations are rows of the table for people. The full example has none, so each row writes the section.
var peopleMutations = []mutation{
	{"people", ada("role: reader"), "-"},
	{"people", ada("role: Operator, sshKey: keys/ada.pub"), "-"},
	{"people", ada("role: admin"), "-"},
	{"people", ada("groups: [developers, 'team:a']"), "-"},
	{"people", ada("groups: [a], talos: false"), "-"},
	{"people", ada("role: reader, talos: true"), "-"},
	{"people", ada("role: admin, talos: true"), "-"},
	{"people", ada("role: admin, talos: false"), "people[0].talos"},
	{"people", ada("role: owner"), "people[0].role"},
	{"people", ada("sshKey: keys/ada.pub"), "people[0].role"},
	{"people", ada("role: reader, groups: [a]"), "people[0].groups"},
	{"people", ada("groups: ['system:masters']"), "people[0].groups[0]"},
	{"people", ada("groups: [a, 'system:nodes']"), "people[0].groups[1]"},
	{"people", ada("groups: ['bastide:person:ben:00']"), "people[0].groups[0]"},
	{"people", ada("groups: ['*']"), "people[0].groups[0]"},
	{"people", ada("groups: [a, a]"), "people[0].groups[1]"},
	{"people", ada("role: reader, sshKey: ~/.ssh/id_ed25519.pub"), "people[0].sshKey"},
	{"people", ada("role: reader, sshKey: ssh-ed25519 AAAA me"), "people[0].sshKey"},
	{"people", called("ada.king-2"), "-"},
	{"people", called("Ada"), "people[0].name"},
	{"people", called("../ada"), "people[0].name"},
	{"people", called("a..b"), "people[0].name"},
	{"people", called("'system:kube-proxy'"), "people[0].name"},
	{"people", called("admin"), "people[0].name"},
	{"people", called("abcdefghijklmnopqrstuvwxyz-abcdef"), "people[0].name"},
	{"people", "[{name: ada, role: reader}]", "people[0].ageKey"},
	{"people", "[{name: ada, role: reader, ageKey: age1}]", "people[0].ageKey"},
	{"people", "[{name: ada, role: reader, ageKey: " + fullKey + "}]", "people[0].ageKey"},
	{"people", "[{name: ada, role: admin, ageKey: " + fullKey + "}]", "-"},
	{"people", "[{name: ada, role: reader, ageKey: " + adaKey + "}, {name: ben, role: reader, ageKey: " + adaKey + "}]", "people[1].ageKey"},
	{"people", "[{name: ada, role: reader, ageKey: " + adaKey + "}, {name: ada, role: reader, ageKey: " + benKey + "}]", "people[1].name"},
}
