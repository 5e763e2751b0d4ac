package rescue

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
)

// What lsblk prints in Ubuntu 22.04, and in an older form with texts for numbers.
//
//nolint:lll // it has long lines of data
const listing = `{"blockdevices": [
 {"name":"loop0","path":"/dev/loop0","size":67108864,"type":"loop","ro":true,"rm":false,"tran":null,"model":null,"serial":null,"partlabel":null},
 {"name":"sda","path":"/dev/sda","size":1024209543168,"type":"disk","ro":false,"rm":false,"tran":"sata","model":"Micron_5100 ","serial":"1","partlabel":null,
  "children":[{"name":"sda1","path":"/dev/sda1","size":1,"type":"part","partlabel":"EFI"},{"name":"sda5","path":"/dev/sda5","size":1,"type":"part","partlabel":"STATE"}]},
 {"name":"nvme0n1","path":"/dev/nvme0n1","size":"960197124096","type":"disk","ro":"0","rm":"0","tran":"nvme","model":"SAMSUNG","serial":"2","partlabel":null},
 {"name":"sdb","path":"/dev/sdb","size":8000000000,"type":"disk","ro":"0","rm":"1","tran":"usb","model":"Virtual Media","serial":"3","partlabel":null}
]}`

func TestChoose(t *testing.T) {
	disks, err := parseDisks([]byte(listing), nil)
	if err != nil || len(disks) != 2 || !disks[0].hasTalos() || disks[1].hasTalos() {
		t.Fatalf("%+v, %v", disks, err)
	}
	for _, c := range []struct {
		rule estate.MetalDisk
		want string // a path, or a part of the error
	}{
		{estate.MetalDisk{}, "2 disks match"},
		{estate.MetalDisk{MinSize: estate.TB}, "/dev/sda"},
		{estate.MetalDisk{MinSize: 2 * estate.TB}, "no disk matches"},
		{estate.MetalDisk{Transport: "nvme"}, "/dev/nvme0n1"},
		{estate.MetalDisk{Transport: "sas"}, "no disk matches"},
		{estate.MetalDisk{Model: "Micron_5100"}, "/dev/sda"},
		{estate.MetalDisk{Model: "Micron 5100"}, "/dev/sda"},
		{estate.MetalDisk{Position: 2}, "/dev/nvme0n1"},
		{estate.MetalDisk{Position: 1, Transport: "nvme"}, "/dev/nvme0n1"},
		{estate.MetalDisk{Position: 3}, "no disk has the position 3"},
		{estate.MetalDisk{Path: "/dev/nvme0n1"}, "/dev/nvme0n1"},
		{estate.MetalDisk{Path: "/dev/sdb"}, "no disk matches"},
	} {
		d, err := choose(disks, c.rule)
		if err == nil && d.Path != c.want || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: %s, %v", c.rule, d.Path, err)
		}
	}
}

// equal lists disks of one size, each given by the columns that differ.
func equal(t *testing.T, links string, columns ...string) []Disk {
	t.Helper()
	var rows []string
	for i, c := range columns {
		rows = append(rows, fmt.Sprintf(`{"path":"/dev/sd%c","size":1000000000000,"type":"disk","tran":"sata",%s}`, 'a'+i, c))
	}
	disks, err := parseDisks([]byte(`{"blockdevices":[`+strings.Join(rows, ",")+`]}`), []byte(links))
	if err != nil {
		t.Fatal(err)
	}
	return disks
}

func called(disks []Disk) string {
	var out []string
	for _, d := range disks {
		out = append(out, d.label())
	}
	return strings.Join(out, " ")
}

func TestDisksAreOrderedAndIdentified(t *testing.T) {
	link := func(port, disk string) string {
		return "lrwxrwxrwx 1 root root 9 Aug  5 10:00 " + port + " -> ../../" + disk + "\n"
	}
	for name, c := range map[string]struct {
		disks []Disk
		want  string
	}{
		"by link": {equal(t, link("pci-0000:00:1f.2-ata-10", "sda")+link("pci-0000:00:1f.2-ata-2", "sdb")+link("pci-0000:00:1f.2-ata-2-part1", "sdb1"),
			`"serial":"A","hctl":"0:0:0:0"`, `"serial":"B","hctl":"1:0:0:0"`), "B A"},
		"by bus":            {equal(t, link("pci-0000:0a:00.0-ata-1", "sda")+link("pci-0000:09:00.0-ata-1", "sdb"), `"serial":"A"`, `"serial":"B"`), "B A"},
		"by HCTL":           {equal(t, "", `"serial":"A","hctl":"10:0:0:0"`, `"serial":"B","hctl":"9:0:0:0"`), "B A"},
		"without ports":     {equal(t, "", `"serial":" Z 1,2 "`, `"serial":"B"`), "B Z_1_2"},
		"one serial number": {equal(t, "", `"serial":"A","wwn":"0x1"`, `"serial":"A","wwn":"0x2"`), "0x1 0x2"},
		"nothing":           {equal(t, "", `"serial":null`, `"serial":null`), "/dev/sda /dev/sdb"},
	} {
		if got := called(c.disks); got != c.want || c.disks[0].name != "/dev/sda" {
			t.Errorf("%s: %s, and the first is called %s", name, got, c.disks[0].name)
		}
	}
}

func TestDecide(t *testing.T) {
	const talos, data, empty = `"children":[{"partlabel":"META"}]`, `"fstype":"xfs"`, `"fstype":null`
	const md0, md1 = `"children":[{"path":"/dev/md0","type":"raid1"}]`, `"children":[{"path":"/dev/md1","type":"raid1"}]`
	one := estate.MetalDisk{Position: 1}
	sda := estate.MetalDisk{Path: "/dev/sda"}
	again := Wish{Again: true}
	const onB = "bastide:disk=/dev/sda bastide:disk-id=B bastide:disk-position=2/2 bastide:disk-asked=1"
	for name, c := range map[string]struct {
		a, b, tags             string
		rule                   estate.MetalDisk
		wish                   Wish
		target, clear, foreign string
	}{
		"new":                         {empty, data, "", one, Wish{}, "A", "A", ""},
		"data":                        {data, data, "", one, again, "A", "A", "A"},
		"consent for the other disk":  {data, data, "", one, Wish{Erase: []string{"B"}}, "A", "A B", "A"},
		"one RAID":                    {md0, md0, "", one, Wish{Erase: []string{"A"}}, "A", "A B", "B"},
		"a user volume stays":         {talos, `"children":[{"partlabel":"u-data"}]`, "", one, again, "A", "A", ""},
		"Talos over a user volume":    {talos, `"children":[{"partlabel":"u-data"}]`, "", one, Wish{Again: true, Position: 2}, "B", "A B", "B"},
		"two RAIDs":                   {md0, md1, "", one, Wish{}, "A", "A", "A"},
		"another Talos":               {empty, talos, "", one, Wish{}, "A", "A B", "B"},
		"another Talos may go":        {empty, talos, "", one, again, "A", "A B", ""},
		"the noted disk":              {data, talos, onB, one, again, "B", "B", ""},
		"it has something else":       {data, data, onB, sda, again, "B", "B", ""},
		"Talos on both disks":         {talos, talos, onB, one, again, "B", "A B", "A"},
		"the noted disk was replaced": {data, empty, "bastide:disk=/dev/sda bastide:disk-id=C bastide:disk-position=1/2", one, again, "A", "A", "A"},
		"the file asks for another": {talos, data, "bastide:disk=/dev/sda bastide:disk-id=A bastide:disk-position=1/2", estate.MetalDisk{Position: 2},
			again, "B", "A B", "B"},
		"a killed run":             {data, empty, strings.Replace(onB, "/dev/sda", "writing", 1), sda, Wish{}, "B", "B", ""},
		"data since a killed run":  {empty, data, strings.Replace(onB, "/dev/sda", "writing", 1), sda, Wish{}, "B", "B", "B"},
		"an older tag":             {data, talos, "bastide:disk=/dev/sda", sda, again, "B", "B", ""},
		"an older tag, no Talos":   {data, empty, "bastide:disk=/dev/sda", sda, again, "A", "A", "A"},
		"an older tag, two":        {talos, talos, "bastide:disk=/dev/sda", sda, again, "A", "A B", "A B"},
		"an older tag, a position": {data, talos, "bastide:disk=/dev/sda", one, again, "A", "A B", "A"},
		"an older killed run":      {data, talos, "bastide:disk=writing", sda, Wish{}, "A", "A B", "A"},
	} {
		got, err := decide(equal(t, "", `"serial":"A",`+c.a, `"serial":"B",`+c.b), c.rule, blueprint.DiskNoteIn(strings.Fields(c.tags)), c.wish)
		have := []string{got.target.ID, called(got.clear), called(got.foreign)}
		if err != nil || !slices.Equal(have, []string{c.target, c.clear, c.foreign}) {
			t.Errorf("%s: target, clear and foreign are %q, %v", name, have, err)
		}
		if kept := blueprint.DiskNoteIn(got.after.Into(strings.Fields(c.tags))); kept != got.after || !kept.Serves(c.rule) {
			t.Errorf("%s: the tags have %+v for %+v", name, kept, got.after)
		}
	}
}

// Whatever a server says, a disk has a path that is safe in a command.
func FuzzParse(f *testing.F) {
	f.Add([]byte(listing))
	f.Add([]byte(`{"blockdevices":[{"path":"/dev/sda; reboot","size":1,"type":"disk"}]}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		disks, err := parseDisks(text, text)
		for _, d := range disks {
			if err != nil || strings.ContainsAny(d.Path, " ;'\"$`\\\n|&") || d.Size <= 0 {
				t.Fatalf("%+v, %v", d, err)
			}
		}
		_, _ = choose(disks, estate.MetalDisk{})
	})
}
