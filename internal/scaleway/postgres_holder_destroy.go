package scaleway

// A teardown treats a holder as part of the database, because only the holder tells which instance that is. So it stays
// with a database that is kept, and is otherwise deleted after it. The other instances of an upgrade are copies.

func (it Item) isHolder() bool { return tagged(it.tags, tagHolderOf) != "" }

// splitHolders separates the holders from the copies, which may have data.
func splitHolders(aside []Item) (holders, copies []Item) {
	for _, it := range aside {
		if it.isHolder() {
			holders = append(holders, it)
		} else {
			copies = append(copies, it)
		}
	}
	return holders, copies
}

func explainKeptHolders(kept []Kept) {
	for i := range kept {
		if kept[i].Item.isHolder() {
			kept[i].Why = "it is empty, but up needs it to end the upgrade of the database"
		}
	}
}

// holderRemoval waits for the database, so that a teardown which is killed in between still finds that.
func holderRemoval(holder Item, databases []Removal) Removal {
	r := Removal{ID: removalID(holder), Item: holder}
	for _, database := range databases {
		r.After = append(r.After, database.ID)
	}
	return r
}
