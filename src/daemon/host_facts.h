// Collects the facts about this host that `panal doctor` checks. It changes no configuration, although its
// probes may load kernel modules, and it contacts only the configured DNS servers.
#pragma once
#include "daemon/config/options.h"
#include "doctor/fix_commands.h"
#include "doctor/host_checks.h"
#include "io/crypto.h"
#include "sys/loop/asio_loop.h"

namespace panal {

// Collects the facts that do not depend on a running daemon.
Task<HostFacts> collect_host_facts(AsioLoop& loop, DaemonOptions options);
// Collects the facts about this process and the host's routes. This function blocks.
DaemonFacts collect_daemon_facts(const DaemonOptions& options, Crypto& crypto);
// Finds the firewalls other than Panal's that may drop incoming packets: ufw, legacy iptables, and nftables
// input chains. They determine which commands `panal doctor` suggests for a blocked port.
Task<InputFilters> collect_input_filters(AsioLoop& loop);

// Implements `panald --diagnose`, which prints a JSON report for a host whose daemon is not running.
int print_host_report(const std::vector<std::string>& args);

}  // namespace panal
