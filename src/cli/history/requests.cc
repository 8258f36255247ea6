#include "cli/history/requests.h"

#include <set>

#include "cli/command/session.h"
#include "cli/format/values.h"

namespace panal::cli {

Result<Json> request_history(const client::Client& client, const std::string& method,
                             const client::Query& query) {
  TRY(const std::string response, client.call(method, query.target()));
  return parse_json(response);
}

static Result<std::optional<WallTime>> parse_history_time(const Args& args, const std::string& flag) {
  const std::string text = args.get(flag);
  if (text.empty()) return std::nullopt;
  if (const auto time = parse_timestamp(text, wall_time_now())) return time;
  if (const auto age = parse_duration(text, DurationSyntax::kCompose)) return wall_time_now() - *age;
  return invalid_flag_value("--" + flag, text,
                            "expected a time such as 2027-01-05T03:00, or an age such as 12h or 7d");
}

Result<client::TimeRange> parse_history_period(const Args& args) {
  client::TimeRange range;
  TRY(range.since, parse_history_time(args, "since"));
  TRY(range.until, parse_history_time(args, "until"));
  if (range.since && range.until && *range.since >= *range.until)
    return fail(Code::kInvalid, "--since must be earlier than --until");
  return range;
}

std::string resolve_history_name(const client::Client& client, const Args& args, const std::string& name) {
  constexpr size_t kShortIdLength = 12;
  if (name.size() < kShortIdLength) return name;
  const auto inspect = [&client](const std::string& path) {
    const Result<Json> object = client.get(path);
    return object && object->is_object() ? object->get_object() : JsonObject();
  };
  if (const JsonObject service = inspect(client::object_path("services", name));
      string_at(service, {"ID"}).starts_with(name))
    return string_at(service, {"Spec", "Name"});

  const JsonObject task = inspect(client::object_path("tasks", name));
  const std::string id = string_at(task, {"ID"}).starts_with(name)
                             ? string_at(task, {"Status", "ContainerStatus", "ContainerID"})
                             : name;
  const std::string node =
      args.has("node") ? client::object_path("panal/nodes", args.get("node"), "engine") : "";
  const JsonObject container = inspect(node + client::object_path("containers", id, "json"));
  if (id.empty() || !string_at(container, {"Id"}).starts_with(id)) return name;
  const std::string full_name = string_at(container, {"Name"});
  return full_name.substr(full_name.starts_with('/'));
}

client::Query& add_period(client::Query& query, const client::TimeRange& range) {
  if (range.since) query.add("since", rfc3339_nano(*range.since));
  if (range.until) query.add("until", rfc3339_nano(*range.until));
  return query;
}

std::unexpected<Error> unknown_history_name(const std::string& record, const std::string& name) {
  return fail(Code::kNotFound, "there is no " + record + " of " + name +
                                   ": name a project, a service as PROJECT_SERVICE, or a container");
}

int report_history_gaps(const std::vector<history::Gap>& gaps) {
  std::set<std::string> lines;
  for (const history::Gap& gap : gaps)
    lines.insert("The history of " + gap.node + " is incomplete: " + gap.error);
  return print_errors({lines.begin(), lines.end()});
}

}  // namespace panal::cli
