package fault

// Shortage puts a type of Instances out of stock in all zones. The list of the stock is set apart from the refusals,
// because Scaleway's list can be wrong in each direction.
type Shortage struct {
	Type      string `yaml:"type" json:"type,omitempty"`           // empty for all
	Listed    bool   `yaml:"listed" json:"listed,omitempty"`       // the list of the stock shows it
	Creations int    `yaml:"creations" json:"creations,omitempty"` // how many fail
	Starts    int    `yaml:"starts" json:"starts,omitempty"`       // how many fail, of servers without hardware
	Silent    bool   `yaml:"silent" json:"silent,omitempty"`       // such a start is accepted, and has no effect
}

func (s Shortage) of(kind string) bool { return s.Type == "" || s.Type == kind }

// Lists reports whether the list of the stock shows a type as sold out.
func (s Shortage) Lists(kind string) bool { return s.Listed && s.of(kind) }

// CreationFails counts the creation of an Instance, and reports whether the shortage prevents it.
func (e *Engine) CreationFails(kind string) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	s := e.script.Instance.Shortage
	if !s.of(kind) {
		return false
	}
	e.creations++
	return e.creations <= s.Creations
}

// StartFails counts the start of an Instance that needs hardware, and reports whether the shortage prevents it.
func (e *Engine) StartFails(kind string) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	s := e.script.Instance.Shortage
	if !s.of(kind) {
		return false
	}
	e.starts++
	return e.starts <= s.Starts
}
