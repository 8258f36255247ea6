#include "cli/swarm/paths.h"

#include <fmt/format.h>

#include "cli/format/list.h"
#include "client/diagnostics.h"

namespace panal::cli {

// Formats a round-trip time. The value 0 means that it is unknown.
static std::string format_rtt(int64_t rtt_ns) {
  if (rtt_ns == 0) return "";
  const double milliseconds = static_cast<double>(rtt_ns) / 1e6;
  return fmt::format("{:.{}f}ms", milliseconds, milliseconds < 10 ? 2 : 0);
}

static JsonObject path_row(const SwarmPath& path) {
  return {{"Address", path.address},
          {"From", path.from},
          {"FromID", path.from_id},
          {"Kind", path.kind},
          {"MTU", path.mtu == 0 ? "" : std::to_string(path.mtu)},
          {"Message", path.message},
          {"Path", path.kind == kRelayedPath ? "relay via " + path.relay : path.kind},
          {"RTT", format_rtt(path.rtt_ns)},
          {"Relay", path.relay},
          {"To", path.to},
          {"ToID", path.to_id}};
}

static void print_path_warnings(const SwarmPaths& paths) {
  for (const auto& warning : paths.warnings) print_error("WARNING: " + warning);
}

Result<int> list_node_paths(Session& session) {
  TRY(const SwarmPaths paths, client::PathApi(session.client).list(session.args.positional));
  std::vector<JsonObject> rows;
  rows.reserve(paths.paths.size());
  for (const SwarmPath& path : paths.paths) rows.push_back(path_row(path));
  // The sort is stable, so the rows end up ordered by source and then by destination.
  sort_rows(rows, "To");
  sort_rows(rows, "From");

  const ListSpec list_spec{
      .go_type = "*node.pathContext",
      .columns = {{"FROM", "From"},
                  {"TO", "To"},
                  {"PATH", "Path"},
                  {"ADDRESS", "Address"},
                  {"RTT", "RTT"},
                  {"MTU", "MTU"},
                  {"MESSAGE", "Message"}},
      .extra_columns = {{"FROM ID", "FromID"}, {"TO ID", "ToID"}, {"KIND", "Kind"}, {"RELAY", "Relay"}}};
  TRY(const int status, print_list(session, list_spec, rows));
  std::fflush(stdout);
  for (const auto& note : paths.notes) print_error(note);
  print_path_warnings(paths);
  return status;
}

void print_exposure_warnings(const Session& session) {
  std::fflush(stdout);
  if (const auto paths = client::PathApi(session.client).summary()) print_path_warnings(*paths);
}

}  // namespace panal::cli
