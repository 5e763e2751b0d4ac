package ledger

// Exists is the value of a copy of a server or a disk, whose content no application writes.
const Exists Value = "(exists)"

// HandedOver notes that the user goes on with the data of a copy of the database, although newer data may exist.
func (l *Ledger) HandedOver(id string) { l.handedOver = l.last.ByHand[id] }

// judgeByHand wants each copy to stay as it is. If the application has moved to one, ChangeRule judges its value.
func (l *Ledger) judgeByHand(now Reading) error {
	for id, was := range l.last.ByHand {
		switch is, exists := now.ByHand[id]; {
		case is == was, id == now.Instance && now.Values[Database] != Removed:
		case !exists:
			return CopyRule.Broken("%s with %s is gone", id, was)
		default:
			return CopyRule.Broken("%s had %s, and has %s", id, was, is)
		}
	}
	return nil
}
