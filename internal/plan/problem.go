package plan

// Problem is a precondition that is not met, as a plan prints it. Code decides by preflight.Precondition instead.
type Problem struct {
	Check  string `json:"check"`  // such as quota or ssh-key
	Blocks bool   `json:"blocks"` // it is certain, and up refuses; the others are warnings
	Local  bool   `json:"local"`  // it depends on this machine, API key or moment, so up may work elsewhere
	What   string `json:"what"`
	Why    string `json:"why,omitempty"`
	Do     string `json:"do,omitempty"`
}
