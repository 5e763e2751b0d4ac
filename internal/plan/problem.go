package plan

// Problem is a precondition of a plan that is not met, or may not be.
type Problem struct {
	Check  string `json:"check"`  // such as quota or ssh-key
	Blocks bool   `json:"blocks"` // it is certain, and up refuses; the others are warnings
	Local  bool   `json:"local"`  // it depends on this machine, API key or moment, so up may work elsewhere
	What   string `json:"what"`
	Why    string `json:"why,omitempty"`
	Do     string `json:"do,omitempty"`
	Err    error  `json:"-"` // the error that it was made of, if any
}
