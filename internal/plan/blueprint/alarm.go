package blueprint

// EtcdAlarm is a step only while etcd has an alarm. The plan adds it, because no file asks for it.
type EtcdAlarm struct {
	Raised string   // the names of the alarms; empty for none
	Away   []string // control plane nodes whose members should come back first
}

func (EtcdAlarm) Kind() Kind { return KindEtcdAlarm }

func (a EtcdAlarm) Attributes() []Attribute { return []Attribute{inPlace("alarm", a.Raised)} }
