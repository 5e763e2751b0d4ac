package rehearsal

import (
	"context"
	"fmt"
	"strings"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome"
)

// LoseData is the name of the disaster that restores a point.
const LoseData = "lose-data"

// LosesData says whether a disaster measures a recovery of data. Such a one plays at real speed by default.
func LosesData(name string) bool { return name == LoseData || name == LoseZone || name == LoseRegion }

var loseData = Disaster{Name: LoseData,
	Story:  "the data of applications is destroyed, and a restore point brings it back",
	Refuse: checkLoseData, ActsFor: loseDataActs}

func checkLoseData(e *estate.Estate) error {
	if e.TakesPoints() {
		return nil
	}
	what := e.Name + " cannot rehearse " + LoseData
	lines := []string{"backup.volumes: true"}
	if e.Backup == nil {
		lines = append(lines, "backup.enabled: true")
	}
	if !e.Addons.Storage.On() {
		lines = append(lines, "addons.storage.enabled: true")
	}
	if e.Services.Postgres != nil {
		lines = append(lines, "backup.postgres: true")
	}
	return outcome.Refuse(what, "its file asks for no restore points", "write "+strings.Join(lines, " and "))
}

// DataLoss follows records from a restore point to their return.
type DataLoss struct {
	Records  *Records
	Schedule string // optional: says how old the data can be in the real estate

	Saved     time.Time // the point was requested
	Lost      time.Time
	Recovered time.Time // the records were read again; zero until then
}

// savedRecords is the number of records in the point.
const savedRecords = 3

func loseDataActs(e *estate.Estate) []Act {
	loss := &DataLoss{Records: NewRecords(e), Schedule: "maintain takes a point every " + e.Backup.Points.Every}
	return append([]Act{create, loss.takePoint(),
		{Title: "restore brings the point back", Before: loss.damage,
			Harm:  "the records are destroyed in " + strings.Join(loss.Records.Stores(), ", "),
			Args:  []string{"restore", "$ENV", "--point", "latest", "--confirm", "$NAME"},
			Shows: "the records are back", Then: loss.check}},
		afterRestore(e)...)
}

// afterRestore are the last acts of a disaster in which data may have come back.
func afterRestore(e *estate.Estate) []Act {
	if e.GitOps == nil {
		return []Act{well}
	}
	return []Act{{Title: "Argo CD may sync again", Args: []string{"gitops", "resume", "$ENV", "--yes"}}, well}
}

func (l *DataLoss) takePoint() Act {
	return Act{Title: "there is a restore point", Before: l.fill, Args: []string{"backup", "create", "$ENV"}}
}

func (l *DataLoss) fill(ctx context.Context, p *Play) error {
	p.DataLoss = l
	if err := l.Records.Create(ctx, p); err != nil {
		return err
	}
	err := l.Records.Write(ctx, p, savedRecords)
	l.Saved = time.Now()
	return err
}

// addUnsaved adds a last record that the point lacks, and that must not come back.
func (l *DataLoss) addUnsaved(ctx context.Context, p *Play) error {
	err := l.Records.Write(ctx, p, savedRecords+1)
	l.Lost = time.Now()
	return err
}

func (l *DataLoss) damage(ctx context.Context, p *Play) error {
	if err := l.addUnsaved(ctx, p); err != nil {
		return err
	}
	return l.Records.Damage(ctx, p)
}

func (l *DataLoss) check(ctx context.Context, p *Play) (string, error) {
	if err := l.Records.Check(ctx, p, savedRecords); err != nil {
		return "", err
	}
	l.Recovered = time.Now()
	seen := fmt.Sprintf("each store has the records 1 to %d, and takes a new one", savedRecords)
	return seen, l.Records.Write(ctx, p, savedRecords+1)
}
