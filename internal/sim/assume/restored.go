package assume

// StorageDriver notes that pods got their volumes without their driver.
func (b *Book) StorageDriver(name string) {
	b.note("the volumes of "+name, "that driver does not run here, so they count as available wherever a pod starts")
}

// LocalVolume notes that a pod started with a claim whose data is on a node's disk.
func (b *Book) LocalVolume(claim string) {
	b.note("the local volume of "+claim,
		"its pod started without the data, which a real node loses when its disk is replaced or wiped")
}

// ReadinessGate notes that a pod became ready without a condition that it waits for.
func (b *Book) ReadinessGate(condition string) {
	b.note("the readiness gate "+condition, "its controller does not run here, so pods became ready without it")
}

// LoadBalancer notes that a Service names a reserved address of the real account.
func (b *Book) LoadBalancer(service string) {
	b.note("the load balancer of the Service "+service,
		"the simulated region lacks its reserved address, so the Service keeps the status that it had")
}

// NodeResource notes that nodes offer a resource that only a real node can find.
func (b *Book) NodeResource(name string) {
	b.note("the nodes' resource "+name,
		"nodes offer as much as their pool did in the snapshot, but no GPU after their type has changed")
}
