package main

import "context"

// The rows of this file change nothing.

func (r *dailyRegion) idlePlan(ctx context.Context) (trial, error) {
	return trial{run: r.emptyPlan(ctx)}, nil
}

func (r *dailyRegion) idleUp(ctx context.Context) (trial, error) {
	up := checked(r.sampler(ctx, "up", r.Stage.Env, "--yes"), says(`nothing to do`))
	return trial{run: up, beside: r.emptyPlan(ctx)}, nil
}

func (r *dailyRegion) idleStatus(ctx context.Context) (trial, error) {
	return trial{run: r.healthyStatus(ctx), beside: r.emptyPlan(ctx)}, nil
}

func (r *dailyRegion) healthyStatus(ctx context.Context) draw {
	return checked(r.sampler(ctx, "status", r.Stage.Env), says(`(?m)^staging: healthy`))
}

func (r *dailyRegion) idleMaintain(ctx context.Context) (trial, error) {
	// A round that ran a task would print a line about it.
	round := checked(r.sampler(ctx, "maintain", r.Stage.Env), says(`\A(news: .*\n)*staging is healthy`))
	return trial{run: round, beside: r.healthyStatus(ctx)}, nil
}

func (r *dailyRegion) getNodes(ctx context.Context) (trial, error) {
	listsNodes := says(`(?s)staging-cp-1 +Ready.*staging-web-1 +Ready`)
	return trial{
		run:    checked(r.sampler(ctx, "kubectl", r.Stage.Env, "get", "nodes"), listsNodes),
		beside: checked(r.tunnel.sampler(ctx, "kubectl", "get", "nodes"), listsNodes),
	}, nil
}
