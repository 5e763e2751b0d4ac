package destroy

import (
	"bastide/internal/estate"
	"bastide/internal/outcome"
)

// Permitted refuses a file that protects its estate, or may do so. It makes no call.
func Permitted(e *estate.Estate) error {
	switch {
	case e.ProtectionUnread != nil:
		return outcome.Refuse(e.Name+" may be protected, so nothing was deleted", "", "").Because(e.ProtectionUnread)
	case e.IsProtected():
		return outcome.Refuse(e.Name+" is protected, so nothing was deleted", e.File+", or a file that it extends, says protected: true", unprotect(e))
	}
	return nil
}

func unprotect(e *estate.Estate) string {
	return "if you mean to delete " + e.Name + ", write protected: false in " + e.File + " and run the command again"
}
