package session

// Detail prints a notice about routine work, which a command with many plans can leave out.
func (s *Session) Detail(sentence string) {
	if s.config.Detail == nil {
		s.Notice(sentence)
		return
	}

	s.config.Detail(sentence)
}
