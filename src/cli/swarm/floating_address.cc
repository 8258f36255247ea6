// Implements `swarm floating-address`.
#include "client/floating_address.h"

#include <cstdio>
#include <thread>

#include "base/terminal_text.h"
#include "cli/command/session.h"
#include "cli/command/tables.h"

namespace panal::cli {

// Waits for up to 30 seconds, until one node holds the address, or none holds a removed one.
static Result<AddressReport> wait_for_floating_address(const Session& session) {
  for (int attempt = 0;; ++attempt) {
    TRY(AddressReport report, client::fetch_floating_address(session.client));
    const bool is_settled =
        report.address.empty() ? report.holders.empty() : report.state == WorkloadState::kWorking;
    if (is_settled || attempt == 60) return report;
    std::this_thread::sleep_for(std::chrono::milliseconds(500));
  }
}

static Result<int> show_or_set_floating_address(Session& session) {
  TRY(AddressReport report, client::fetch_floating_address(session.client));
  if (!session.args.positional.empty()) {
    const std::string& address = session.args.positional[0];
    TRYV(address == "off" ? client::remove_floating_address(session.client)
                          : client::set_floating_address(session.client, address));
    const AddressReport before = report;
    TRY(report, wait_for_floating_address(session));
    if (report.address != before.address)
      for (const std::string& node : before.down)
        report.warnings.push_back(node + " is down, and may hold " + before.address + " until it reconnects");
    if (!report.address.empty() && report.state != WorkloadState::kWorking)
      return fail(Code::kUnavailable,
                  "the setting is saved, but " + report.message + "; run \"panal doctor\"");
  }
  std::puts(report.address.empty() ? "off" : escape_control_characters(report.message).c_str());
  for (const std::string& warning : report.warnings)
    std::fprintf(stderr, "WARNING: %s\n", escape_control_characters(warning).c_str());
  return 0;
}

CommandTable floating_address_commands() {
  static const Command kCommands[] = {
      {"swarm floating-address",
       "",
       "[ADDRESS|off]",
       "Show or set a LAN address that moves to another node when its holder fails",
       {},
       show_or_set_floating_address},
  };
  return kCommands;
}

}  // namespace panal::cli
