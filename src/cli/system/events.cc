// events, and the plain connection that other machines' clients use over ssh.
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>

#include "cli/attach/stream_copier.h"
#include "cli/container/list.h"
#include "cli/format/inspect.h"
#include "cli/format/template_functions.h"
#include "cli/format/values.h"
#include "cli/system/commands.h"
#include "cli/terminal/stdio.h"

namespace panal::cli {

static std::string event_line(const Json& event) {
  const int64_t nano = number_at(event, {"timeNano"});
  const WallTime time{Duration(nano ? nano : number_at(event, {"time"}) * 1'000'000'000)};
  char decimals[16];
  std::snprintf(decimals, sizeof decimals, ".%09lld",
                static_cast<long long>(time.time_since_epoch().count() % 1'000'000'000));
  std::string out = local_rfc3339(time);
  out.insert(19, decimals);
  out += " " + text_at(event, {"Type"}) + " " + text_at(event, {"Action"}) + " " +
         text_at(event, {"Actor", "ID"});
  std::vector<std::string> attributes;
  for (const auto& [key, value] : object_at(event, {"Actor", "Attributes"}))
    attributes.push_back(std::string(key) + "=" + str(value));
  std::ranges::sort(attributes);
  return attributes.empty() ? out : out + " (" + join(attributes, ", ") + ")";
}

Result<int> show_events(Session& s) {
  const std::string format = s.args.get("format");
  const auto shape = Template::parse("", format == "json" ? "" : format, value_functions(false));
  if (!shape) {
    complain("Error parsing format: " + shape.error().message);
    return 64;
  }
  TRY(std::string query, time_query(s.args));
  if (const std::string filters = filters_of(s.args); !filters.empty()) query += "&filters=" + filters;
  std::string rest;
  Result<> shown;
  const auto show = [&](const Json& event) -> Result<> {
    std::string line;
    if (format.empty()) {
      line = event_line(event);
    } else if (format == "json") {
      line = dump(event);
    } else {
      TRY(line, inspect_text(*shape, event, SecondTry::kNo));
    }
    write_or_exit(1, (::isatty(1) ? harmless(line) : line) + "\n");
    return {};
  };
  TRYV(s.engine.stream(
      "GET", "/events" + (query.empty() ? "" : "?" + query.substr(1)), [&](std::string_view data) {
        rest += data;
        for (size_t end; shown && (end = rest.find('\n')) != rest.npos; rest.erase(0, end + 1))
          if (const auto event = parse_json(rest.substr(0, end))) shown = show(*event);
        return shown.has_value();
      }));
  if (!shown) return fail(shown.error());
  return 0;
}

// The end of stdin closes one half; the engine may still have something to say.
Result<int> carry_stdio(Session& s) {
  TRY(const Fd engine, s.engine.connect());
  std::string data(65536, '\0');
  pollfd waits[] = {{0, POLLIN, 0}, {engine.get(), POLLIN, 0}};
  for (;;) {
    if (::poll(waits, 2, -1) < 0) continue;
    if (waits[0].fd >= 0 && waits[0].revents) {
      const ssize_t n = ::read(0, data.data(), data.size());
      if (n > 0) TRYV(write_all(engine.get(), {data.data(), static_cast<size_t>(n)}));
      if (n <= 0) {
        ::shutdown(engine.get(), SHUT_WR);
        waits[0].fd = -1;
      }
    }
    if (waits[1].revents) {
      const ssize_t n = ::read(engine.get(), data.data(), data.size());
      if (n <= 0) return 0;
      write_or_exit(1, {data.data(), static_cast<size_t>(n)});
    }
  }
}

}  // namespace panal::cli
