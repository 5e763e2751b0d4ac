package cli

import "github.com/spf13/cobra"

// limitHeartbeat keeps the heartbeat out of the logs of commands that run until they are stopped.
func (a *app) limitHeartbeat(cmd *cobra.Command) {
	switch cmd.CommandPath() {
	case "bastide autoscale": // the cluster autoscaler writes its own log to the terminal
		a.heartbeat.Pause()
	case "bastide watch", "bastide door", "bastide kubectl", "bastide talosctl", "bastide sim serve":
		a.heartbeat.EndAtFirstResult()
	case "bastide maintain":
		if cmd.Flags().Changed("every") {
			a.heartbeat.EndAtFirstResult()
		}
	}
}
