package picture

import (
	"cmp"
	"fmt"
	"html"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/estate/firewall"
	"bastide/internal/plan"
)

// States of steps that ran, and of nodes that status has checked.
const (
	Done      State = "done"
	Failed    State = "failed"
	Healthy   State = "healthy"
	Unhealthy State = "unhealthy"
)

// gravity orders states. A box shows the most serious one of its steps.
var gravity = []State{State(plan.Keep), plan.NotCompared, Done, Healthy, State(plan.Wait), State(plan.Update),
	State(plan.Create), State(plan.Delete),
	State(plan.Unknown), Unhealthy, State(plan.Refuse), Failed}

// A map has three columns of large boxes above the nodes. Measures are in pixels.
const (
	mapWidth                = 1040
	first, second, third    = 50, 405, 760
	large, tall             = 230, 62
	edgeLeft, narrow        = 650, 165 // the edge shares the third column with the database
	poolsLeft, zonesLeft    = 50, 190
	poolsRight              = 990
	spacing                 = 8
	mostLarge               = 15 // a pool with more nodes gets small boxes
	regionTop, networkBoxes = 112, 176
)

type drawing struct {
	Map
	states      map[string]State
	back, front strings.Builder
}

// SVG draws the map with the states of its steps. It has classes and no colours: those are the page's.
func (m Map) SVG(states map[string]State) string {
	d := &drawing{Map: m, states: states}
	d.box(first, 1, large, Box{Name: "Admins", Detail: strings.Join(m.Admins, ", ")})
	var end int
	if m.Network != "" {
		end = d.private()
	} else {
		end = d.public()
	}
	for row := range slices.Chunk(m.Services, 4) {
		for i, b := range row {
			d.box(20+i*252, end+16, 244, b)
		}
		end += 16 + tall
	}
	d.text(20, regionTop+21, "place", "Scaleway "+m.Region)
	return fmt.Sprintf(`<svg class="map" viewBox="0 0 %d %d" role="group" aria-label="Picture of the estate">`+
		`<marker id="tip" viewBox="0 0 8 8" refX="8" refY="4" markerWidth="6" markerHeight="6" orient="auto"><path d="M0 0 8 4 0 8z"/></marker>%s%s%s</svg>`,
		mapWidth, end+20, rectangle("region", 1, regionTop, mapWidth-2, end+18-regionTop), &d.back, &d.front)
}

// private draws the private network, and returns its lower edge.
func (d *drawing) private() int {
	const top, below, nodes = regionTop + 34, networkBoxes + tall, networkBoxes + tall + 54
	end := d.nodes(nodes) + 16
	d.back.WriteString(rectangle("network", 20, top, mapWidth-40, end-top))
	state := d.state(d.Wiring)
	d.text(mapWidth-34, top+20, "place end "+string(state), strings.TrimPrefix(state.mark()+" Private network "+d.Network, "= "))
	d.box(second, 1, large, Box{Name: "Internet", Detail: "registries, Scaleway's API"})
	d.box(first, networkBoxes, large, d.Gateway)
	d.vertical(first+115, 1+tall, networkBoxes, "SSH "+strings.Join(d.Gateway.Ports, ", "))
	d.arrow(fmt.Sprintf("M%d %dV96H%dV%d", first+210, networkBoxes, second+115, 1+tall), first+230, 89, "NAT, outgoing only")
	d.vertical(first+115, below, nodes, "admins: "+d.ports(firewall.Admins, estate.ControlPlanePool))
	d.balancers()
	d.arrow(fmt.Sprintf("M%d %dH%d", first+large, below-tall/2, second), first+large+38, below-tall/2-7, "kubectl")
	d.vertical(second+115, below, nodes+32, "to the control plane: "+strings.Join(d.Balancer.Ports, ", "))
	width := large
	if d.Edge.Name != "" {
		width = narrow
		d.box(edgeLeft, networkBoxes, narrow, d.Edge)
		d.arrow(fmt.Sprintf("M%d 32H%dV%d", second+large, edgeLeft+40, networkBoxes), edgeLeft+40+spacing, 89,
			"everybody: "+cmp.Or(strings.Join(d.Edge.Ports, ", "), "the ports of your Service"))
		d.vertical(edgeLeft+140, below, nodes, "node ports")
	}
	if d.Database.Name != "" {
		d.box(poolsRight-width, networkBoxes, width, d.Database)
		d.vertical(poolsRight-width/2, nodes, below, "SQL")
	}
	return end
}

// balancers draws the load balancer of the API. A public one shares its column and its arrow to the control plane.
func (d *drawing) balancers() {
	if d.PublicAPI.Name == "" {
		d.box(second, networkBoxes, large, d.Balancer)
		return
	}
	const half = large / 2
	private := d.Balancer
	private.Name = "Private API"
	d.box(second, networkBoxes, half, private)
	d.box(second+half, networkBoxes, half, d.PublicAPI)
	d.vertical(second+half+30, 1+tall, networkBoxes, "listed users: 6443")
}

// public draws nodes without a private network, and returns their lower edge.
func (d *drawing) public() int {
	const nodes = regionTop + 40
	end := d.nodes(nodes)
	d.box(third, 1, large, Box{Name: "Internet", Detail: "each node has a public address"})
	d.vertical(first+115, 1+tall, nodes, d.ports(firewall.Admins, estate.ControlPlanePool))
	if len(d.Users) > 0 {
		d.box(second, 1, large, Box{Name: "Users of Kubernetes", Detail: strings.Join(d.Users, ", ")})
		d.vertical(second+115, 1+tall, nodes, "6443")
	}
	d.vertical(third+40, nodes, 1+tall, "outgoing")
	return end
}

// nodes draws a row for each pool and a column for each zone, and returns their lower edge.
func (d *drawing) nodes(top int) int {
	width := (poolsRight - zonesLeft) / len(d.Zones)
	y := top + 32
	for _, p := range d.Pools {
		y += d.pool(p, y, width) + spacing
	}
	d.front.WriteString(rectangle("cluster", poolsLeft-12, top, poolsRight-poolsLeft+24, y+4-top))
	d.text(poolsLeft, top+21, "place", "Cluster")
	for i, zone := range d.Zones {
		x := zonesLeft + i*width
		d.text(x+spacing, top+21, "faint", zone)
		fmt.Fprintf(&d.front, `<path class="zone" d="M%d %dV%d"/>`, x, top+spacing, y-spacing)
	}
	return y + 4
}

// pool draws one row, and returns its height.
func (d *drawing) pool(p Pool, top, zoneWidth int) int {
	w, h, draw := 116, tall, d.node
	if len(p.Nodes) > mostLarge {
		w, h, draw = 42, 22, d.smallNode
	}
	across := max(1, (zoneWidth-spacing)/(w+spacing))
	height, in := tall+2*spacing, map[string]int{}
	for _, n := range p.Nodes {
		height = max(height, spacing+(in[n.Zone]/across+1)*(h+spacing))
		in[n.Zone]++
	}
	d.front.WriteString(rectangle("pool", poolsLeft, top, poolsRight-poolsLeft, height))
	d.text(poolsLeft+10, top+27, "name", shorten(p.Name, 15))
	d.text(poolsLeft+10, top+44, "faint", shorten(p.Type, 17))
	d.text(poolsLeft+10, top+61, "faint", fmt.Sprintf("× %d", len(p.Nodes)))
	clear(in)
	for _, n := range p.Nodes {
		i, left := in[n.Zone], zonesLeft+slices.Index(d.Zones, n.Zone)*zoneWidth
		draw(left+spacing+i%across*(w+spacing), top+spacing+i/across*(h+spacing), w, n)
		in[n.Zone]++
	}
	if open := d.ports(firewall.Everybody, p.Name); open != "" {
		d.arrow(fmt.Sprintf("M%d 32H1022V%dH%d", third+large, top+height/2, poolsRight), 964, 89, open)
	}
	return height
}

func (d *drawing) node(x, y, width int, b Box) {
	b.Name = strings.TrimPrefix(b.Name, d.Estate+"-")
	d.box(x, y, width, b)
}

func (d *drawing) smallNode(x, y, width int, b Box) {
	state := d.open(x, y, width, 22, b)
	d.text(x+width/2, y+15, "state small", state.mark()+b.Name[strings.LastIndex(b.Name, "-")+1:])
	d.front.WriteString("</g>")
}

func (d *drawing) box(x, y, width int, b Box) {
	if state := d.open(x, y, width, tall, b); state != "" {
		d.text(x+10, y+53, "state", state.mark()+" "+strings.Replace(string(state), string(plan.Keep), "up to date", 1))
	} else {
		y += 8
	}
	d.text(x+10, y+19, "name", shorten(b.Name, width/9))
	d.text(x+10, y+36, "faint", shorten(b.Detail, width/7))
	d.front.WriteString("</g>")
}

// state is the most serious one of some steps. It is empty if none is known.
func (d *drawing) state(steps []string) (state State) {
	for _, step := range steps {
		if slices.Index(gravity, d.states[step]) > slices.Index(gravity, state) {
			state = d.states[step]
		}
	}
	return state
}

// open begins the group of a box, and returns its state.
func (d *drawing) open(x, y, width, height int, b Box) State {
	state := d.state(b.Steps)
	fmt.Fprintf(&d.front, `<g class="box %s"><title>%s %s</title>%s`, state, html.EscapeString(b.Name+" "+b.Detail), state, rectangle("", x, y, width, height))
	return state
}

func (d *drawing) vertical(x, from, to int, label string) {
	d.arrow(fmt.Sprintf("M%d %dV%d", x, from, to), x+spacing, min(from, to)+26, label)
}

func (d *drawing) arrow(path string, x, y int, label string) {
	fmt.Fprintf(&d.front, `<path class="arrow" d="%s" marker-end="url(#tip)"/>`, path)
	d.text(x, y, "way", label)
}

func (d *drawing) text(x, y int, class, text string) {
	fmt.Fprintf(&d.front, `<text x="%d" y="%d" class="%s">%s</text>`, x, y, class, html.EscapeString(text))
}

func rectangle(class string, x, y, width, height int) string {
	return fmt.Sprintf(`<rect class="%s" x="%d" y="%d" width="%d" height="%d" rx="7"/>`, class, x, y, width, height)
}

// shorten cuts the middle out of a long text: names differ at their ends.
func shorten(text string, most int) string {
	if r := []rune(text); len(r) > most {
		return string(r[:most-5]) + "…" + string(r[len(r)-4:])
	}
	return text
}
