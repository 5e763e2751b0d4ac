package dataloss

// This file lists what the search understands of bastide's output. Anything else breaks ledger.OutputRule, so that a
// new or reworded message cannot switch a rule off.

// These are the texts under "data afterwards" in the table of a restore that ledger.TableRule judges.
const (
	rowStays = "stays as it is now"
	rowAsOf  = "as of 2006-01-02 15:04:05 MST"
)

// unjudgedRows are patterns for all other texts in that column, each with the reason why the rule skips it.
var unjudgedRows = map[string]string{
	"empty":                                       "it promises no data",
	"not all were checked":                        "it promises no data",
	"none: the volume it used then is lost":       "it promises no data",
	"deleted again; its volume is retained":       "KeptRule follows the volume",
	"removed, because it is newer":                "KeptRule follows the volume",
	"kept, unused":                                "KeptRule and SkippedRule follow the volume",
	"contents of an earlier volume":               "the row does not say which volume",
	"contents of its retained volume":             "DeletedRule, NewestRule and UndoRule check the claim's volume",
	"current contents of the volume it used then": "RescueRule checks the claim",
}

// otherSubjects are patterns for the texts under "what" that name none of the ledger's stores, each with a reason.
var otherSubjects = map[string]string{
	"all other data":            "ChangeRule checks the other stores",
	"buckets, disks of workers": "no application writes to them",
	"database other":            "no application writes to it",
	"claims":                    "the row only says that a check has failed",
	`volume \S+`:                "KeptRule follows it",
}

// These patterns match whole printed commands that the step "follow" plays. ENV stands for the environment, and kubectl
// for "bastide kubectl ENV".
const (
	playableRestore = `bastide restore ENV( --(namespace|database) [a-z]\S*| --(claim|volume|point|snapshot|file|from) \S+|` +
		` --(confirm \S+|continue|partial|no-last-snapshot|no-trial|yes))*`
	playableUpkeep = `bastide (up|upgrade|maintain|etcd snapshot|backup (create|copy|check|delete)) ENV` +
		`( \d\S+| --(point|from) \S+| --yes)*`
	replacesWorker = `bastide node replace ENV ` + estateName + `-web-\d`
	createsKeys    = `bastide iam ENV( [a-z][a-z-]*)?( --new-key)?( \| sh)?`
	acceptsLoss    = `kubectl annotate --overwrite namespace kube-system '?(\S*bastide/[^=]+)=([^' ]+)'?`
)

// These patterns match the printed commands that the step "destroy" plays with keys=1. A line can have several.
const (
	keyDeletion     = `scw iam api-key delete (\w+)`
	versionDeletion = `scw secret version delete (\S+) revision=(\d+) region=([a-z-]+)`
	deletesKeys     = `((` + keyDeletion + `( \|\| true)?|` + versionDeletion + `)(; |$))+`
)

// updatesResources matches a printed line of commands with which a user catches up with the colleague.
const updatesResources = `(scw (rdb instance|instance server|block volume) update \S+` +
	`( '?(region|zone|name|protected|tags\.\d+)=[^ ;]+)+(; | && |$))+`

// unplayableCommands are patterns for the beginnings of all other printed commands, each with the reason why the step
// "follow" skips it.
var unplayableCommands = map[string]string{
	`bastide (status|plan|doctor|verify|validate|history|output|cost|render|support|kubeconfig)`: "it only reads",

	`bastide (backup list|etcd (list|check))`:             "it only reads",
	`kubectl( (-n|--namespace) \S+)? (get|describe|logs)`: "it only reads",
	`talosctl -n \S+ (dmesg|logs|service|get)`:            "it only reads",
	`bastide secrets rotate`:                              "the model stores a new machine configuration, and does not run it",
	`bastide secrets (restore|rekey)`:                     "the user leaves the old checkout, and the step rekey plays the latter",
	`bastide upgrade ENV --(to|kubernetes)`:               "the model installs no other version",
	`bastide maintain ENV --every`:                        "it never ends, and the step maintain plays one of its rounds",
	`COMMAND`:                                             "it is the placeholder in the notice that scw has to run behind the door",
	`kubectl taint node`:                                  "the model has no pods that would move",
	`scw instance server (stop|start)`:                    "it only frees volumes for pods, and up starts servers",
	`bastide unlock`:                                      "the user waits until the lock expires",
	`bastide destroy`:                                     "the step destroy plays it, together with a restore",
	`bastide up ENV .*--delete-data`:                      "the user keeps the data, and gives up the edit",
	`bastide up ENV .*--new-cluster`:                      "the user wants the old cluster back",
	`bastide restore ENV --namespace NAME`:                "TestARescueNamesTheVolumeThatItsSnapshotLacks fills in the claim",
	`bastide restore ENV --database NAME`:                 "it is a placeholder in the list of smaller restores",
	`bastide up ENV .*--readmit`:                          "the user does not want a removed age key back",
	`kubectl patch pv \S+ --type json`:                    "it deletes a kept volume with a JSON patch, which the model lacks",
	`kubectl delete persistentvolume \S`:                  "it removes the object of a volume that is lost or unwanted",
	`scw (rdb backup|block snapshot) delete`:              "the restore after a destroy needs those backups",
	`kubectl -n \S+ delete serviceaccount`:                "it revokes tokens, which no store depends on",
	`kubectl -n \S+ edit secret`:                          "it replaces a password, which no store depends on",
	`scw block snapshot create`:                           "takePrecaution plays it",
	`scw rdb snapshot create`:                             "it is a precaution that changes no data",
	`scw instance server detach-volume`:                   "the model has no pods that would wait for the volume",
	`bastide node replace`:                                "the model has no second control plane node, and keeps no disks",
	`scw instance server reboot`:                          "it would bring back the worker that the history has lost for good",
	`bastide node reboot`:                                 "the step reboot plays it",
	`bastide node uncordon`:                               "the model has no pods that a cordon would keep away",
	`scw block volume delete`:                             "the step undo plays it",
	`scw rdb endpoint (migrate|delete)`:                   "the user takes the new engine instead",
	`scw rdb database delete`:                             "the step recover plays it",
}
