package restore

import "bastide/internal/outcome/advice"

// offerSmaller names the restores that replace less. The shortest command takes all Kubernetes objects back, which is
// seldom what the user of a working cluster wants.
func (r *restore) offerSmaller() {
	chosen := r.Named() || r.earlier.Exists()
	if chosen || r.goal != goBack || r.committed() {
		return
	}

	restore := advice.Bastide("restore", advice.Env)
	r.User.Notice(advice.Sayf("the cluster is working, so a smaller restore might be enough:\n"+
		"  - an older file: `%s`\n"+
		"  - a claim's data: `%s`\n"+
		"  - a deleted namespace or object: `%s`\n"+
		"  - a managed database: `%s`\n"+
		"The following plan takes all Kubernetes objects back instead, and restores no volumes or databases",
		restore.With("--namespace", "NAME", "--claim", "CLAIM", "--as", "OTHER"),
		restore.With("--namespace", "NAME", "--claim", "CLAIM"),
		restore.With("--namespace", "NAME"),
		restore.With("--database", "NAME")).Text)
}
