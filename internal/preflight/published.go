package preflight

import "bastide/internal/scaleway"

// published are Scaleway's quotas of a new account, and of one whose owner's identity is verified. Support raises
// them on request. It publishes none for newer types, such as BASIC3.
// (scaleway/docs-content, organization-quotas.mdx, 29 Oct 2025)
var published = map[string][2]int{
	addresses: {20, 50}, rules: {500, 500},
	storage: {500, 5000}, volumes: {200, 5000}, snapshots: {99_999, 99_999},

	"DEV1-S": {10, 20}, "DEV1-M": {8, 15}, "DEV1-L": {5, 10}, "DEV1-XL": {0, 6},
	"PLAY2-PICO": {10, 15}, "PLAY2-NANO": {5, 10}, "PLAY2-MICRO": {3, 5},
	"GP1-XS": {1, 4}, "GP1-S": {0, 4}, "GP1-M": {0, 3}, "GP1-L": {0, 2}, "GP1-XL": {0, 1},
	"PRO2-XXS": {1, 5}, "PRO2-XS": {0, 4}, "PRO2-S": {0, 4}, "PRO2-M": {0, 3}, "PRO2-L": {0, 1},
	"POP2-2C-8G": {1, 5}, "POP2-4C-16G": {0, 4}, "POP2-8C-32G": {0, 2}, "POP2-16C-64G": {0, 2}, "POP2-32C-128G": {0, 1},
	"POP2-HC-2C-4G": {1, 5}, "POP2-HC-4C-8G": {0, 4}, "POP2-HC-8C-16G": {0, 2}, "POP2-HC-16C-32G": {0, 2},
	"POP2-HC-32C-64G": {0, 1},
	"POP2-HM-2C-16G":  {1, 5}, "POP2-HM-4C-32G": {0, 4}, "POP2-HM-8C-64G": {0, 2}, "POP2-HM-16C-128G": {0, 2},
	"POP2-HM-32C-256G": {0, 1},
	"POP2-HN-3":        {0, 2}, "POP2-HN-5": {0, 2},
	"BASIC2-A2C-4G": {6, 20}, "BASIC2-A2C-8G": {6, 20}, "BASIC2-A4C-8G": {6, 20}, "BASIC2-A4C-16G": {5, 20},
	"BASIC2-A8C-16G": {5, 20}, "BASIC2-A8C-32G": {5, 20}, "BASIC2-A16C-32G": {3, 15}, "BASIC2-A16C-64G": {3, 15},

	"EM-A116X-SSD": {1, 3}, // the table has its forerunner, A115X
	"EM-A215R-HDD": {1, 3}, "EM-A315X-SSD": {1, 3}, "EM-A410X-SSD": {0, 3}, "EM-A610R-NVME": {0, 3},
	"EM-B111X-SATA": {1, 2}, "EM-B112X-SSD": {1, 2}, "EM-B211X-SATA": {0, 2}, "EM-B212X-SSD": {0, 2},
	"EM-B311X-SATA": {0, 2},
	"EM-B312X-SSD":  {0, 2}, "EM-B220E-NVME": {0, 2}, "EM-B320E-NVME": {0, 2}, "EM-B420E-NVME": {0, 2},
	"EM-B520E-NVME": {0, 2},
	"EM-I120E-NVME": {0, 2}, "EM-I215E-NVME": {0, 2}, "EM-I220E-NVME": {0, 2}, "EM-I320E-NVME": {0, 2},
	"EM-I420E-NVME": {0, 2},
	"EM-I520E-NVME": {0, 2}, "EM-I620E-NVME": {0, 2},
	"EM-L101X-SATA": {1, 3}, "EM-L105X-SATA": {0, 3}, "EM-L110X-SATA": {0, 1}, "EM-L220E-NVME": {0, 1},
	"EM-L420E-NVME": {0, 1},
}

// The quotas that are not those of a type.
const (
	addresses = "public addresses of Instances"
	rules     = "security rules"
	storage   = "Block Storage (GB)"
	volumes   = scaleway.CountedVolume
	snapshots = scaleway.CountedSnapshot
)
