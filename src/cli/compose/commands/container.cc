// Implements attach, commit, export, stats, events and wait.
#include <algorithm>
#include <atomic>
#include <cstdio>
#include <ctime>
#include <mutex>
#include <thread>

#include "base/text.h"
#include "base/time.h"
#include "cli/compose/operations/subprocess.h"
#include "cli/compose/selection.h"
#include "cli/terminal/stdio.h"
#include "client/client.h"
#include "compose/plan/labels.h"

namespace panal::compose {
namespace {

// Runs `panal COMMAND FLAGS... CONTAINER ARGS...` for one container of a service, and passes on the listed
// flags.
Result<int> delegate_to_container_command(CommandContext& ctx, const std::string& command_name,
                                          std::initializer_list<const char*> flags,
                                          const std::vector<std::string>& extra_args = {}) {
  const std::string service = ctx.args.positional[0];
  ctx.args.positional = {service};
  TRY(const ProjectState state, load_project_state(ctx));
  TRY(const ProjectContainer container, select_one_container(ctx, state, service));
  if (global_options().dry_run) {
    report_progress("Container", container.name, command_name == "commit" ? "Committed" : "Exported");
    return 0;
  }
  std::vector<std::string> argv = {command_name};
  for (const char* flag : flags) {
    for (const std::string& value : ctx.args.get_list(flag))
      argv.push_back("--" + std::string(flag) + "=" + value);
  }
  argv.push_back(container.id);
  argv.insert(argv.end(), extra_args.begin(), extra_args.end());
  return run_cli(ctx, argv);
}

}  // namespace

Result<int> attach_command(CommandContext& ctx) {
  return delegate_to_container_command(ctx, "attach", {"detach-keys", "no-stdin", "sig-proxy"});
}

Result<int> commit_command(CommandContext& ctx) {
  const std::vector<std::string> image(ctx.args.positional.begin() + 1, ctx.args.positional.end());
  return delegate_to_container_command(ctx, "commit", {"author", "change", "message", "pause"}, image);
}

Result<int> export_command(CommandContext& ctx) {
  return delegate_to_container_command(ctx, "export", {"output"});
}

Result<int> stats_command(CommandContext& ctx) {
  TRY(const ProjectState state, load_project_state(ctx));
  TRY(const std::vector<ProjectContainer> containers, select_containers(ctx, state));
  std::vector<std::string> argv = {"stats"};
  for (const char* flag : {"format", "no-stream", "no-trunc"}) {
    if (ctx.args.has(flag)) argv.push_back("--" + std::string(flag) + "=" + ctx.args.get(flag));
  }
  const size_t flags = argv.size();
  for (const ProjectContainer& container : containers) {
    if (container.state == "running" || ctx.args.get_bool("all")) argv.push_back(container.name);
  }
  if (argv.size() == flags)
    return fail(Code::kNotFound, "the project has no running containers; start them with `panal compose up`");
  return run_cli(ctx, argv);
}

namespace {

// Formats a time in the local zone, as in "2026-05-01 10:20:30.123456".
std::string format_local_time(WallTime time) {
  const auto micros = std::chrono::floor<std::chrono::microseconds>(time).time_since_epoch().count();
  const time_t seconds = micros / 1'000'000;
  tm local{};
  ::localtime_r(&seconds, &local);
  char text[32];
  std::strftime(text, sizeof text, "%Y-%m-%d %H:%M:%S", &local);
  std::string fraction = std::to_string(1'000'000 + micros % 1'000'000);
  fraction[0] = '.';
  return text + fraction;
}

// Formats a time as Go's RFC3339Nano, without trailing zeros.
std::string format_go_time(WallTime time) {
  std::string out = rfc3339_nano(time);
  const size_t end = out.find_last_not_of("0Z");
  if (out.contains('.')) out = out.substr(0, out[end] == '.' ? end : end + 1) + "Z";
  return out;
}

// Formats a container event as one line.
std::string format_event(const Json& event, bool as_json) {
  using cli::string_at;
  JsonObject attributes;
  std::string attribute_text;
  for (const auto& [name, value] : cli::object_at(event, {"Actor", "Attributes"})) {
    if (name.starts_with(label::kPrefix)) continue;
    attributes[name] = value;
    attribute_text += (attribute_text.empty() ? "" : ", ") + std::string(name) + "=" + str(value);
  }
  const WallTime time{Duration(cli::int_at(event, {"timeNano"}))};
  const std::string service = string_at(event, {"Actor", "Attributes", label::kService});
  const std::string id = string_at(event, {"Actor", "ID"});
  const std::string action = string_at(event, {"Action"});
  if (as_json)
    return dump(JsonObject{{"action", action},
                           {"attributes", std::move(attributes)},
                           {"id", id},
                           {"service", service},
                           {"time", format_go_time(time)},
                           {"type", "container"}});
  return format_local_time(time) + " container " + action + " " + id + " (" + attribute_text + ")";
}

}  // namespace

Result<int> events_command(CommandContext& ctx) {
  TRY(const ProjectState state, load_project_state(ctx));
  const std::vector<std::string>& names = ctx.args.positional;
  if (!names.empty()) TRYV(select_containers(ctx, state));
  const JsonObject filters{{"type", JsonArray{"container"}},
                           {"label", JsonArray{Json(label::kProject + "=" + state.project.name)}}};
  std::string path = "/events?filters=" + url_encode(dump(filters));
  for (const char* flag : {"since", "until"}) {
    if (ctx.args.has(flag)) path += std::string("&") + flag + "=" + url_encode(ctx.args.get(flag));
  }
  std::string pending;  // an incomplete line
  TRYV(ctx.api.stream("GET", path, "", [&](std::string_view data) {
    pending += data;
    for (size_t end = pending.find('\n'); end != std::string::npos; end = pending.find('\n')) {
      const auto event = parse_json(pending.substr(0, end));
      pending.erase(0, end + 1);
      if (!event) continue;
      const std::string service = cli::string_at(*event, {"Actor", "Attributes", label::kService});
      if (!names.empty() && std::ranges::find(names, service) == names.end()) continue;
      if (cli::string_at(*event, {"Actor", "Attributes", label::kOneOff}) == "True") continue;
      cli::write_or_exit(1, format_event(*event, ctx.args.get_bool("json")) + "\n");
    }
    return true;
  }));
  return 0;
}

Result<int> wait_command(CommandContext& ctx) {
  TRY(const ProjectState state, load_project_state(ctx));
  TRY(const std::vector<ProjectContainer> containers, select_containers(ctx, state));
  if (containers.empty())
    return fail(Code::kNotFound, "no containers for project \"" + state.project.name + "\"");
  std::mutex mutex;
  int code = 0;
  bool has_exited = false;
  Result<> down_result;
  TRYV(for_each_parallel(containers, [&](const ProjectContainer& container) -> Result<> {
    const auto response = post(ctx.api, "/containers/" + container.id + "/wait");
    const std::lock_guard lock(mutex);
    // With --down-project, the other containers may be removed before their requests arrive.
    if (!response) return has_exited ? Result<>() : Result<>(fail(response.error()));
    const int exit_code = static_cast<int>(cli::int_at(*response, {"StatusCode"}));
    if (has_exited && ctx.args.get_bool("down-project")) return {};
    code = exit_code;
    std::printf("container \"%s\" exited with status code %d\n", container.id.c_str(), exit_code);
    std::fflush(stdout);
    if (!has_exited && ctx.args.get_bool("down-project")) {
      CommandContext down_ctx{ctx.api, ctx.load_options, {}, ctx.parent_cli, ctx.ansi};
      const auto result = down_command(down_ctx);
      if (!result) down_result = fail(result.error());
    }
    has_exited = true;
    return {};
  }));
  TRYV(std::move(down_result));
  return code;
}

}  // namespace panal::compose
