package wizard

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"

	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/price"
	"bastide/internal/preflight"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/api"
	"bastide/internal/ui"
)

// Instance types to begin with. The user can type any other.
var (
	controlPlaneTypes = []string{"PLAY2-NANO", "BASIC3-X2C-4G", "PRO2-XXS", "POP2-2C-8G"}
	workerTypes       = []string{"PLAY2-MICRO", "BASIC3-X4C-8G", "PRO2-XS", "POP2-4C-16G", "PLAY2-NANO"}
)

var placeholder = ui.Choice{Value: later, Note: "a placeholder, which is enough for rehearsals"}

// patience limits each reading of the account, because a person waits.
const patience = 10 * time.Second

// account is what is known of the user's account.
type account struct {
	profile api.Profile
	online  bool                         // there is an API key, and Scaleway answers
	quotas  map[string]preflight.Account // by project and zone
	room    *preflight.Room

	noQuotas bool // they could not be read, and the user has been told
}

func (w *wizard) connect() {
	var err error
	_, w.profile, err = w.API.Settings()
	switch {
	case err != nil:
		w.Notice("continuing without your Scaleway settings: " + err.Error())
	case w.profile.SecretKey == "":
		w.Notice("there is no Scaleway API key, so bastide uses its built-in server types and prices")
	default:
		w.online = true
	}
}

// read asks Scaleway about the project and zone chosen so far. A failure only means that there is less to offer.
func (w *wizard) read(ctx context.Context, what string, f func(context.Context, *scaleway.Cloud) error) {
	if !w.online || ctx.Err() != nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	c, err := w.cloud(ctx)
	if err == nil {
		err = f(ctx, c)
	}
	if err != nil {
		w.Notice(fmt.Sprintf("continuing without %s: %v", what, err))
		w.online = api.Forbidden(err) || api.NotFound(err) // the key may have other rights
	}
}

func (w *wizard) cloud(ctx context.Context) (*scaleway.Cloud, error) {
	_, e, err := w.file()
	if err != nil {
		return nil, err
	}
	for _, t := range slices.Concat(controlPlaneTypes, workerTypes) { // a cloud reads the prices of its pools
		e.Pools = append(e.Pools, estate.Pool{Type: t})
	}
	o := w.API
	o.Estate, o.Decorators = e, []api.Decorator{api.ReadOnly()}
	c, _, err := scaleway.New(ctx, o)
	return c, err
}

func (*wizard) modes(context.Context) []ui.Choice {
	return []ui.Choice{
		{Value: estate.ModePrivate, Note: "no node has a public address; you connect through a gateway"},
		{Value: estate.ModePublic, Note: "costs less, but has no load balancers or PostgreSQL"},
	}
}

func (w *wizard) projects(ctx context.Context) []ui.Choice {
	out := []ui.Choice{{Value: w.profile.Project, Note: "from your Scaleway settings"}}
	w.read(ctx, "the list of projects", func(ctx context.Context, c *scaleway.Cloud) (err error) {
		if out[0].Value == "" {
			if out[0].Value, err = c.Identity().KeyProject(ctx); err != nil {
				return err
			}
		}
		projects, err := c.Identity().Projects(ctx, out[0].Value)
		for _, p := range projects {
			if p.ID == out[0].Value {
				out[0].Note = p.Name
			} else {
				out = append(out, ui.Choice{Value: p.ID, Note: p.Name})
			}
		}
		return err
	})
	return append(out, placeholder)
}

// ownZone is the zone of the user's settings, or empty if an estate cannot be there.
func (w *wizard) ownZone() string {
	there := w.answers
	there.Zone = cmp.Or(w.profile.Zone, w.profile.Region+"-1")
	if _, _, err := there.file(); err != nil {
		return ""
	}
	return there.Zone
}

// offeredZones begin with that of the user's settings.
func (w *wizard) offeredZones() []string {
	own := w.ownZone()
	others := slices.DeleteFunc(estate.Zones(), func(zone string) bool { return zone == own })
	if own == "" {
		return others
	}
	return append([]string{own}, others...)
}

func (w *wizard) zones(ctx context.Context) []ui.Choice {
	cities := map[string]string{"fr-par": "Paris", "nl-ams": "Amsterdam", "pl-waw": "Warsaw", "it-mil": "Milan"}
	var out []ui.Choice
	for _, zone := range w.offeredZones() {
		region := estate.RegionOf(zone)
		out = append(out, ui.Choice{Value: zone, Note: cmp.Or(cities[region], region)})
	}
	if w.ownZone() != "" {
		out[0].Note += ", from your Scaleway settings"
	}
	return w.preferRoom(ctx, out)
}

// types offers the Instance types that the account may have for a pool, with their prices. Those that the zone
// cannot deliver follow. If the account's quotas are unknown, those that a new account may not have come last.
func (w *wizard) types(ctx context.Context, names []string, field func(*answers) *string, workers bool) []ui.Choice {
	var stock map[string]instance.ServerTypesAvailability
	w.read(ctx, "the stock", func(ctx context.Context, c *scaleway.Cloud) (err error) {
		stock, err = c.Offers().Stock(ctx)
		return err
	})
	book := w.prices(ctx)
	affordable := w.affordable(ctx, names, field, workers)
	if !slices.ContainsFunc(affordable, func(name string) bool {
		return len(stock) == 0 || stock[name] != "" && stock[name] != instance.ServerTypesAvailabilityShortage
	}) {
		others := w.affordable(ctx, substitutes(w.readRoom(ctx), names, w.Zone), field, workers)
		if len(others) > 0 {
			w.Notice("your account has no room for " + names[0] + " in " + w.Zone + ", so the default is " + others[0])
		}
		affordable = append(affordable, others...)
	}
	if len(w.allowance(ctx).Quotas) > 0 {
		names = affordable
	}
	var first, last, doubtful []ui.Choice
	for _, name := range names {
		t, _ := estate.LookupInstanceType(name)
		note := fmt.Sprintf("%d cores\t%s\t%s euros a month", t.Cores, t.Memory, book.Monthly(blueprint.Server{Type: name}).Euros(2))
		switch {
		case !slices.Contains(affordable, name):
			doubtful = append(doubtful, ui.Choice{Value: name, Note: note + "\tcheck your quota"})
		case len(stock) == 0:
			first = append(first, ui.Choice{Value: name, Note: note})
		case stock[name] == instance.ServerTypesAvailabilityAvailable:
			first = append(first, ui.Choice{Value: name, Note: note + "\tin stock"})
		case stock[name] == instance.ServerTypesAvailabilityScarce:
			first = append(first, ui.Choice{Value: name, Note: note + "\tfew left"})
		default:
			last = append(last, ui.Choice{Value: name, Note: note + "\tnone in " + w.Zone})
		}
	}
	return slices.Concat(first, last, doubtful)
}

// prices are those of the zone's catalogue, or else of bastide's own table.
func (w *wizard) prices(ctx context.Context) price.Book {
	var live map[price.Item]price.Price
	w.read(ctx, "today's prices", func(ctx context.Context, c *scaleway.Cloud) (err error) {
		live, err = c.Offers().Prices(ctx)
		return err
	})
	return price.Table().Over(live)
}

// sshKeys never begins with a key of the project: it may be a colleague's.
func (w *wizard) sshKeys(ctx context.Context) []ui.Choice {
	var out []ui.Choice
	for _, path := range defaultKeys { // ask leaves out those that do not exist
		out = append(out, ui.Choice{Value: path, Note: "on this machine"})
	}
	out = append(out, ui.Choice{Value: newKey, Note: "create " + sshKeyFile + " next to the file"})
	if w.Project == later || w.Ask == nil {
		return out
	}
	w.read(ctx, "the project's SSH keys", func(ctx context.Context, c *scaleway.Cloud) error {
		keys, err := c.Identity().SSHKeys(ctx)
		for _, k := range keys {
			out = append(out, ui.Choice{Value: k.PublicKey, Label: k.Name, Note: "in the project; your SSH agent has to hold it"})
		}
		return err
	})
	return out
}
