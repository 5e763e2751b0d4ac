package session

// Detail prints a notice about routine work. A command that applies many plans
// can set Config.Detail to hide these.
func (s *Session) Detail(sentence string) {
	if s.config.Detail == nil {
		s.Notice(sentence)
		return
	}

	s.config.Detail(sentence)
}
