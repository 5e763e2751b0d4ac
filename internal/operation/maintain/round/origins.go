package round

// Origins say which task found what, so that an alert stays open while its task cannot look.
type Origins struct {
	Tasks     map[string]string // by cause
	Unsure    []string          // tasks that may have missed a problem or news
	Unchecked []string          // causes that the reading may have missed
}

func (o *Origins) add(cause, task string) {
	if o.Tasks == nil {
		o.Tasks = map[string]string{}
	}
	o.Tasks[cause] = task
}

// Unsure says that the task could not check everything. A task that fails need not call it.
func (r *Round) Unsure() { r.Origins.Unsure = append(r.Origins.Unsure, r.Task) }
