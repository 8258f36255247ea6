"""Which options each log driver accepts. The keys are those of the validators in Docker 29's daemon/logger."""

from engines import EngineSuite

COMMON = {"mode": "non-blocking", "max-buffer-size": "4m", "cache-disabled": "False", "cache-max-size": "1m", "cache-max-file": "2", "cache-compress": "true"}
ATTRIBUTES = {"labels": "a", "labels-regex": "^a", "env": "A", "env-regex": "^A",
              "tag": "{{.ID}} {{.FullID}} {{.Name}} {{.ImageID}} {{.ImageFullID}} {{.ImageName}} {{.Command}} {{.DaemonName}} {{.ContainerID}} "
                     "{{.ContainerName}} {{.ContainerImageID}} {{.ContainerImageName}} {{.ContainerEntrypoint}}"}
FILES = {"max-size": "1m", "max-file": "2", "compress": "true"}
OWN = (
    ("json-file", FILES), ("json-file", {"cache-disabled": "true"}), ("local", FILES), ("local", {"cache-disabled": "true"}),
    ("journald", {}), ("journald", {"cache-disabled": "true"}), ("journald", {"cache-disabled": "perhaps"}), ("syslog", {"cache-disabled": "true"}),
    ("syslog", {"syslog-address": "tcp+tls://192.0.2.100", "syslog-facility": "local0", "syslog-format": "rfc5424micro", "syslog-tls-ca-cert": "/ca",
                "syslog-tls-cert": "/cert", "syslog-tls-key": "/key", "syslog-tls-skip-verify": "true"}),
    ("gelf", {"gelf-address": "udp://192.0.2.100:12201", "gelf-compression-type": "zlib", "gelf-compression-level": "3"}),
    ("gelf", {"gelf-address": "tcp://192.0.2.100:12201", "gelf-tcp-max-reconnect": "3", "gelf-tcp-reconnect-delay": "2"}),
    ("fluentd", {"fluentd-address": ":24225", "fluentd-async": "true", "fluentd-async-reconnect-interval": "1s", "fluentd-buffer-limit": "1024",
                 "fluentd-max-retries": "3", "fluentd-request-ack": "true", "fluentd-retry-wait": "2s", "fluentd-sub-second-precision": "true",
                 "fluentd-write-timeout": "3s"}),
)
FOREIGN = (("json-file", {"syslog-format": "rfc3164"}), ("local", {"fluentd-async": "true"}), ("journald", FILES), ("syslog", FILES), ("fluentd", FILES),
           ("syslog", {"syslog-address": "udp://192.0.2.100", "syslog-tls-ca-cert": "/ca"}))


class LogOptions(EngineSuite):
    name = "log-options"

    def scenario_accepted(self, side):
        for driver, options in OWN + FOREIGN:
            config = COMMON | ({} if driver == "local" else ATTRIBUTES) | options  # Docker 29 added the attributes to `local`.
            body = {"Image": "alpine", "Cmd": ["true"], "HostConfig": {"LogConfig": {"Type": driver, "Config": config}}}
            response = side.hosts[0].api("POST", "/containers/create", body)
            label = " ".join([driver, *options])
            side.record(label, response.status == 201, f"{driver} {options}  # {response.body[:200]}")
