// Implements `system events`, and `system dial-stdio`, which remote clients run over SSH.
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstdio>

#include "cli/format/inspect.h"
#include "cli/format/template_functions.h"
#include "cli/format/values.h"
#include "cli/options/filters.h"
#include "cli/system/commands.h"
#include "cli/terminal/stdio.h"
#include "client/system.h"

namespace panal::cli {

static std::string format_event(const Json& event) {
  // An event has its time in nanoseconds and in seconds. The seconds are the fallback.
  const int64_t nano = int_at(event, {"timeNano"});
  const WallTime time{Duration(nano ? nano : int_at(event, {"time"}) * 1'000'000'000)};
  char decimals[16];
  std::snprintf(decimals, sizeof decimals, ".%09lld",
                static_cast<long long>(time.time_since_epoch().count() % 1'000'000'000));
  std::string out = format_local_rfc3339(time);
  // The fraction follows the 19 characters of "YYYY-MM-DDTHH:MM:SS" and precedes the zone.
  out.insert(19, decimals);
  out += " " + string_at(event, {"Type"}) + " " + string_at(event, {"Action"}) + " " +
         string_at(event, {"Actor", "ID"});
  const std::vector<std::string> attributes = label_entries(object_at(event, {"Actor", "Attributes"}));
  return attributes.empty() ? out : out + " (" + join(attributes, ", ") + ")";
}

Result<int> show_events(Session& session) {
  const std::string format = session.args.get("format");
  const auto parsed_template =
      Template::parse("", format == "json" ? "" : format, value_functions(/*escape_html=*/false));
  if (!parsed_template) {
    print_error("Error parsing format: " + parsed_template.error().message);
    // The Docker CLI exits with 64 (EX_USAGE) for an invalid template.
    return 64;
  }
  TRY(const client::TimeRange range, parse_time_range(session.args));
  Result<> printed;
  const auto print_event = [&](const Json& event) -> Result<> {
    std::string line;
    if (format.empty()) {
      line = format_event(event);
    } else if (format == "json") {
      line = dump(event);
    } else {
      TRY(line, render_inspect_template(*parsed_template, event, RawFallback::kNo));
    }
    write_or_exit(1, (::isatty(1) ? escape_control_characters(line) : line) + "\n");
    return {};
  };
  TRYV(session.client.system().events(range, parse_filter_flags(session.args), [&](const Json& event) {
    printed = print_event(event);
    return printed.has_value();
  }));
  if (!printed) return fail(printed.error());
  return 0;
}

static Result<Fd> connect_as_user(Session& session, const std::string& user) {
  if (user.empty()) return fail(Code::kInvalid, "--user needs the name of a user");
  // The daemon sends nothing more before the first request.
  TRY(auto upgraded,
      session.client.upgrade("/panal/users/" + url_encode(user) + "/connection", "panal-user", {}));
  return std::move(upgraded.fd);
}

// Relays bytes between stdin and stdout and the daemon's socket until the daemon closes it. The end of stdin
// only half-closes the connection, because the daemon may still be responding.
Result<int> dial_stdio(Session& session) {
  TRY(const Fd connection, session.args.has("user") ? connect_as_user(session, session.args.get("user"))
                                                    : session.client.connect());
  std::string data(65536, '\0');
  pollfd poll_fds[] = {{0, POLLIN, 0}, {connection.get(), POLLIN, 0}};
  for (;;) {
    if (::poll(poll_fds, 2, -1) < 0) continue;
    if (poll_fds[0].fd >= 0 && poll_fds[0].revents) {
      const ssize_t n = ::read(0, data.data(), data.size());
      if (n > 0) TRYV(write_all(connection.get(), {data.data(), static_cast<size_t>(n)}));
      if (n <= 0) {
        ::shutdown(connection.get(), SHUT_WR);
        poll_fds[0].fd = -1;
      }
    }
    if (poll_fds[1].revents) {
      const ssize_t n = ::read(connection.get(), data.data(), data.size());
      if (n <= 0) return 0;
      write_or_exit(1, {data.data(), static_cast<size_t>(n)});
    }
  }
}

}  // namespace panal::cli
