// Implements `panal status`, which shows on one screen whether everything works.
#include <unistd.h>

#include <algorithm>
#include <cstdio>

#include "base/json.h"
#include "cli/command/tables.h"
#include "cli/system/doctor.h"
#include "cli/system/status_screen.h"
#include "cli/terminal/terminal.h"
#include "client/diagnostics.h"
#include "client/errors.h"

namespace panal::cli {
namespace {

// If the daemon is unreachable or lacks the route, the result has only the report of `panal doctor`.
Result<StatusReport> fetch_status_or_problems(Session& session) {
  Result<> reachable = ping_local_daemon(session);
  if (reachable) {
    auto status = client::fetch_status(session.client, client::ProbeAge::kNew);
    if (status) return status;
    const Code code = status.error().code;
    // A local daemon has responded to the ping, so its error is not about the connection.
    const bool has_responded =
        session.client.address().host.starts_with("unix://") || client::is_daemon_response(status.error());
    if (code != Code::kNotFound && has_responded) return status;
    if (code != Code::kNotFound) reachable = fail(status.error());
  }

  StatusReport status;
  TRY(status.report, fetch_doctor_report(session, reachable));
  return status;
}

Result<int> run_status_command(Session& session) {
  const std::string format = session.args.get("format");
  if (format != "text" && format != "json")
    return fail(Code::kInvalid, "invalid format \"" + format + "\": use text or json");
  TRY(const StatusReport status, fetch_status_or_problems(session));
  if (format == "json") {
    std::puts(encode_json(status).c_str());
  } else {
    const int columns = ::isatty(1) ? terminal_size().columns : 0;
    std::fputs(render_status(status, static_cast<size_t>(std::max(columns, 80))).c_str(), stdout);
  }
  return status.report.problems.empty() ? 0 : 1;
}

constexpr Flag kStatusCommandFlags[] = {
    {"format", 0, FlagType::kString, "Output format: text or json", "text"},
};

}  // namespace

CommandTable status_commands() {
  static const Command kCommands[] = {
      {"status",
       "",
       "",
       "Show whether the nodes, workloads, sites and backups work",
       {kStatusCommandFlags},
       run_status_command},
  };
  return kCommands;
}

}  // namespace panal::cli
