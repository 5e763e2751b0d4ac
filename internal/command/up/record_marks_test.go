package up

import (
	"encoding/json"
	"fmt"
	"net/http"
	"testing"
	"time"
)

func TestUpMarksOldDNSRecordsWithoutAPromptOrAFailure(t *testing.T) {
	const records = "/domain/v2beta1/dns-zones/example.org/records"
	withEstate(t, func(w world) {
		var zone struct{ Records []struct{ ID, Data string } }
		w.Must(json.Unmarshal([]byte(w.Scaleway(http.MethodGet, records+"?name=api", "")), &zone))
		w.Scaleway(http.MethodPatch, records, fmt.Sprintf(`{"changes": [{"set": {"id": %q, "records": [
			{"name": "api", "type": "A", "ttl": 300, "data": %q, "comment": "bastide:estate=staging"}]}}]}`, zone.Records[0].ID, zone.Records[0].Data))
		time.Sleep(time.Minute)

		w.Faults(`{method: PATCH, path: "~^/domain/", status: 403}`)
		w.up(Options{})
		w.Want("warning: could not write the estate's place", w.User.Heard())

		w.Faults()
		w.up(Options{})
		w.WantNo("confirm:", w.User.Heard())
		w.Want("bastide:place=", w.Scaleway(http.MethodGet, records, ""))
		w.wantNothingToDo()
	}, "dns: {zone: example.org, api: api}")
}
