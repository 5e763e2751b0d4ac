package session

import (
	"cmp"
	"context"
	"errors"

	"bastide/internal/outcome/activity"
	"bastide/internal/poll/once"
)

// errRestart ends an attempt that has found an earlier Kubernetes than that of the file, or an inherited setting that
// it has left out. The next attempt begins with that knowledge, so no reason comes twice.
var errRestart = errors.New("the survey has to start again")

// Survey reads the cloud and, if there are nodes, the cluster. It changes nothing, except that under the
// lock it may make the bastion read its keys again. It fails if there are servers and no secrets bundle.
// If a node belongs to another cluster, it returns the survey and its WrongCluster.
func (s *Session) Survey(ctx context.Context, r Request) (*Survey, error) {
	a := surveyAttempt{session: s, request: &r}
	err := a.run(ctx)
	if errors.Is(err, errRestart) {
		return s.Survey(ctx, r)
	}
	return a.survey, err
}

// surveyAttempt reads the cloud, the nodes and the add-ons in turn. It owns the readings that begin early.
type surveyAttempt struct {
	session *Session
	request *Request // an attempt may change it for the next
	survey  *Survey  // nil until the cloud has been read
}

func (a *surveyAttempt) run(ctx context.Context) error {
	s := a.session
	for _, early := range a.request.Early {
		early.Stop() // it is of an earlier attempt
	}

	defer s.headStart(ctx)()
	if err := a.readCloud(ctx); err != nil {
		return err
	}

	v := a.survey
	defer activity.Begin(ctx, "reading the nodes")()
	if s.Pod() == nil {
		s.surveyValues(ctx, v)
	} else {
		v.ignoreSSHKeys()
	}
	if err := s.openCluster(ctx, v); err != nil {
		return err
	}

	v.way = make(chan bool, 1)
	v.reached = once.Value(func() bool { return <-v.way })
	v.AddOns = s.addOns(v)
	if v.Cluster != nil && v.NoAccess == nil && v.Inventory.HasServers() && s.Pod() == nil {
		defer v.AddOns.Begin(ctx, v.Live, v.reached)()
	}

	err := a.readNodes(ctx)
	if err == nil {
		err = a.readAddOns(ctx)
	}
	if errors.Is(err, errRestart) {
		return err
	}
	return cmp.Or(v.WrongCluster, err)
}

// readCloud reads Scaleway, and refuses an estate that does not fit the file.
func (a *surveyAttempt) readCloud(ctx context.Context) error {
	s, r := a.session, a.request
	v, err := s.SurveyCloud(ctx, *r)
	if err != nil {
		return err
	}

	v.Reader, _ = s.Credentials() // to open the bundle gives the same error
	err = errors.Join(s.checkImported(v.Inventory), s.checkNames(v.Inventory), s.checkVPC(ctx, v))
	if r.Upgrade && v.Inventory.HasServers() {
		v.Graph.Upgrade(v.Estate)
	}
	if r.Amend != nil {
		err = errors.Join(err, r.Amend(v))
	}
	if err != nil {
		return err
	}

	s.skipRestoredDatabases(ctx, v)
	a.survey = v
	return nil
}

func (a *surveyAttempt) readNodes(ctx context.Context) error {
	s, v := a.session, a.survey
	defer v.reach(false)
	a.beginEarly(ctx, WithNodes)

	err := s.surveyCluster(ctx, v)
	if running := runningKubernetes(v); err == nil && running != "" {
		a.request.Kubernetes = running
		return errRestart
	}
	if err == nil && learnSettings(s, v) {
		return errRestart
	}

	s.noteWaitingUpgrade(v)
	return err
}

func (a *surveyAttempt) readAddOns(ctx context.Context) error {
	s := a.session
	a.beginEarly(ctx, WithAddOns)

	defer activity.Begin(ctx, "comparing the add-ons")()
	return s.observeAddOns(ctx, a.survey)
}

func (a *surveyAttempt) beginEarly(ctx context.Context, stage Stage) {
	for _, early := range a.request.Early {
		early.begin(ctx, a.survey, stage)
	}
}
