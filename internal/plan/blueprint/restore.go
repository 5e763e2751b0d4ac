package blueprint

// Restore lets etcd start with the data of a snapshot.
func (g *Graph) Restore(snapshot string) {
	step, _ := g.Step(ID(KindEtcdBootstrap, g.Estate))
	step.Spec = EtcdBootstrap{Done: true, Snapshot: snapshot}
	g.Replace(step)
}
