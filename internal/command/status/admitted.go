package status

import "bastide/internal/session"

// admitted lists the addresses that were admitted before this command began.
func (j *judge) admitted() {
	if inv := j.Survey.Inventory; inv != nil {
		j.out.Pending = append(j.out.Pending, session.AdmittedNote(inv.Admitted)...)
	}
}
