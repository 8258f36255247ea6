// Implements events, wait and logs, which observe the containers of a project.
#include <algorithm>
#include <cstdio>
#include <mutex>
#include <thread>

#include "base/time.h"
#include "cli/compose/commands/command_context.h"
#include "cli/compose/commands/commands.h"
#include "cli/compose/operations/log_follower.h"
#include "cli/format/values.h"
#include "cli/history/log_search.h"
#include "cli/options/filters.h"
#include "cli/terminal/stdio.h"
#include "client/json_lines.h"
#include "compose/plan/labels.h"

namespace panal::compose {

namespace {

// Formats a time in the local zone, as in "2026-05-01 10:20:30.123456".
std::string format_event_time(WallTime time) {
  const auto micros = std::chrono::floor<std::chrono::microseconds>(time).time_since_epoch().count();
  // Adding a million pads the microseconds to six digits. The leading 1 becomes the decimal point.
  std::string fraction = std::to_string(1'000'000 + micros % 1'000'000);
  fraction[0] = '.';
  return cli::format_local_time(time, "%Y-%m-%d %H:%M:%S") + fraction;
}

// Formats a container event as one line.
std::string format_event(const Json& event, bool as_json) {
  JsonObject attributes;
  std::string attribute_text;
  for (const auto& [name, value] : object_at(event, {"Actor", "Attributes"})) {
    // The attributes include the container's labels. Compose's own labels are left out.
    if (name.starts_with(label::kPrefix)) continue;
    attributes[name] = value;
    attribute_text += (attribute_text.empty() ? "" : ", ") + std::string(name) + "=" + str(value);
  }
  const WallTime time{Duration(int_at(event, {"timeNano"}))};
  const std::string service = string_at(event, {"Actor", "Attributes", label::kService});
  const std::string id = string_at(event, {"Actor", "ID"});
  const std::string action = string_at(event, {"Action"});
  if (as_json)
    return dump(JsonObject{{"action", action},
                           {"attributes", std::move(attributes)},
                           {"id", id},
                           {"service", service},
                           {"time", rfc3339(time)},
                           {"type", "container"}});
  return format_event_time(time) + " container " + action + " " + id + " (" + attribute_text + ")";
}

// `attach: false` hides a service unless the command line names it.
std::set<std::string> logged_services(const Args& args, const ProjectState& state) {
  std::set<std::string> out;
  for (const SelectedService& service : state.selection.services) {
    const YamlNode* definition = state.project.find_service(service.name);
    if (!args.positional.empty() || !definition || definition->text_of("attach") != "false")
      out.insert(service.name);
  }
  return out;
}

}  // namespace

Result<int> events_command(CommandContext& ctx) {
  const std::vector<std::string>& names = ctx.args.positional;
  TRY(const ProjectState state, load_project_state(ctx, SelectionKind::kInspect, names));
  // The daemon interprets --since and --until, so relative times refer to its clock.
  client::Query query("/events");
  query.add_filters(project_filter(state.project.name).add("type", "container"));
  query.add_if_set("since", ctx.args.get("since")).add_if_set("until", ctx.args.get("until"));
  client::JsonLineReader reader([&](const Json& event) {
    const std::string service = string_at(event, {"Actor", "Attributes", label::kService});
    const bool is_selected = names.empty() || std::ranges::find(names, service) != names.end();
    // The events of one-off containers, which `compose run` creates, are not shown.
    if (is_selected && string_at(event, {"Actor", "Attributes", label::kOneOff}) != "True")
      cli::write_or_exit(1, format_event(event, ctx.args.get_bool("json")) + "\n");
    return true;
  });
  TRYV(ctx.client.stream("GET", query.target(), reader.sink()));
  return 0;
}

// Returns the exit code of the last container to exit. With --down-project, the first exit takes the project
// down and its code is returned, because the later exits result from that.
Result<int> wait_command(CommandContext& ctx) {
  TRY(const ProjectState state, load_project_state(ctx, SelectionKind::kInspect, ctx.args.positional));
  std::vector<ProjectContainer> containers = state.selection.containers;
  // The exit code of an earlier `compose run` is not the service's.
  std::erase_if(containers, [](const ProjectContainer& container) {
    return container.is_one_off && !container.is_active();
  });
  if (containers.empty())
    return fail(Code::kNotFound, "no containers for project \"" + state.project.name + "\"");
  std::mutex mutex;
  int code = 0;
  bool has_exited = false;
  Result<> down_result;
  TRYV(for_each_parallel(ctx, containers, [&](const ProjectContainer& container) -> Result<> {
    const auto response = ctx.client.containers().wait(container.id);
    const std::lock_guard lock(mutex);
    // With --down-project, the other containers may be removed before their requests arrive.
    if (!response) return has_exited ? Result<>() : Result<>(fail(response.error()));

    if (has_exited && ctx.args.get_bool("down-project")) return {};
    code = response->exit_code;
    std::printf("container \"%s\" exited with status code %d\n", container.id.c_str(), code);
    std::fflush(stdout);
    if (!has_exited && ctx.args.get_bool("down-project")) {
      // Without the service names of `wait`, `down` removes the whole project.
      CommandContext down_ctx = ctx;
      down_ctx.args = {};
      const auto result = down_command(down_ctx);
      if (!result) down_result = fail(result.error());
    }
    has_exited = true;
    return {};
  }));
  TRYV(std::move(down_result));
  return code;
}

// The services need not exist anymore.
static Result<int> search_project_logs(CommandContext& ctx) {
  TRY(const ProjectState state, load_project_state(ctx, SelectionKind::kControl, {}));
  std::vector<std::string> names;
  for (const std::string& service : ctx.args.positional) names.push_back(state.project.name + "_" + service);
  if (names.empty()) names.push_back(state.project.name);
  return cli::search_log_history(ctx.client, ctx.args, names);
}

Result<int> logs_command(CommandContext& ctx) {
  if (cli::searches_log_history(ctx.args)) return search_project_logs(ctx);
  TRY(const ProjectState state, load_project_state(ctx, SelectionKind::kControl, ctx.args.positional));
  const Args& args = ctx.args;
  FollowOptions options{.project = state.project.name,
                        .index = args.get_int("index"),
                        .follow = args.get_bool("follow"),
                        .show_timestamps = args.get_bool("timestamps")};
  // If only the labels select, the services that appear later are followed too.
  if (!args.positional.empty() || !state.selection.is_by_labels)
    options.services = logged_services(args, state);
  TRY(const client::TimeRange range, cli::parse_time_range(args));
  options.until = range.until;
  LogStart start{.since = range.since};
  if (args.has("tail")) start.tail = args.get("tail");
  const bool follow = options.follow;
  LogPrinter printer(!args.get_bool("no-log-prefix"), should_use_colors(ctx));
  LogFollower follower(ctx, printer, std::move(options));
  TRYV(follower.start_logs(start));
  while (!follower.has_finished() && follower.status()) {
    // Silent containers cause no write that would detect a closed pipe.
    if (follow && cli::stdout_is_closed()) cli::exit_by_sigpipe();
    std::this_thread::sleep_for(follow ? 20ms : 2ms);
  }
  // The follower's threads cannot be cancelled, so the command exits instead of returning.
  const Result<> status = follower.status();
  exit_process(status ? Result<int>(0) : fail(status.error()));
}

}  // namespace panal::compose
