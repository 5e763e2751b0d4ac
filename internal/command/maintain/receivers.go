package maintain

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"bastide/internal/alert"
	"bastide/internal/estate"
	"bastide/internal/session"
)

// receivers reads the addresses of the file, and masks them in all output. Unless it is for a test, it leaves the pod's
// heartbeat to the pod, because another machine would hide its silence.
func receivers(
	ctx context.Context, s *session.Session, test bool,
) (usable []alert.Receiver, unusable []alert.Delivery) {
	m := ownMaintenance(s)
	add := func(kind string, a estate.Address) {
		url, err := resolve(ctx, s, a)
		if err != nil {
			unusable = append(unusable, alert.Delivery{Kind: kind, Err: err})
		}
		if err != nil || url == "" {
			return
		}
		if learn := s.Config().Learnt; learn != nil {
			learn(url)
		}
		usable = append(usable, alert.Receiver{Kind: kind, URL: url, Chat: alert.Chat(m.Alerts.Chat)})
	}
	add(alert.Alertmanager, m.Alerts.Alertmanager)
	add(alert.Webhook, m.Alerts.Webhook)
	variable, _ := m.Alerts.Heartbeat.Variable()
	if test || !m.InCluster || s.Pod() != nil || s.Getenv(variable) != "" {
		add(alert.Heartbeat, m.Alerts.Heartbeat)
	}
	return usable, unusable
}

// ownMaintenance leaves out the receivers that the file has inherited without a mention. In doubt, an alert goes out.
// A heartbeat never does, because it would hide the silence of the other estate.
func ownMaintenance(s *session.Session) estate.Maintenance {
	inherited := slices.DeleteFunc(session.Unmentioned(s), func(thing estate.Inherited) bool {
		return thing.Field != estate.HeartbeatField && s.Memory.MayHaveInherited()
	})
	for _, thing := range inherited {
		if thing.IsReceiver() {
			s.Warn([]string{"warning: the inherited " + thing.Path + " is not used until the file mentions it"})
		}
	}
	return estate.Without(s.Estate, inherited).Maintenance
}

// resolve takes $NAME from the environment, or else from the secret of that name.
func resolve(ctx context.Context, s *session.Session, a estate.Address) (url string, err error) {
	name, refers := a.Variable()
	if !refers {
		return string(a), nil
	}
	_, declared := s.Estate.Secrets.Values[name]
	from := "the secret " + name
	switch {
	case s.Pod() != nil:
		url = s.Pod().Value(a)
	case !declared || s.Getenv(name) != "":
		from = "the environment variable " + name
		url = s.Getenv(name)
	default:
		if err := s.Values.Need(ctx, []string{name}); err != nil {
			return "", fmt.Errorf("the environment variable %s is not set, and %w", name, err)
		}
		url, _ = s.Values.Value(name)
	}
	if url = strings.TrimSpace(url); url == "" { // secrets often end with a line break
		return "", fmt.Errorf("%s is not set", from)
	}
	if err := estate.CheckAddress(url); err != nil {
		return "", fmt.Errorf("%s has no URL: %w", from, err)
	}
	return url, nil
}
