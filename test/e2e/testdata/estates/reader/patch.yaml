machine: {sysctls: {net.core.somaxconn: "1024"}}
