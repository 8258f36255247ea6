// Implements exec, cp, top, pull, push, build, logs and run. Most of them select a container or image and
// then delegate to the corresponding `panal` command.
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <set>
#include <thread>

#include "base/text.h"
#include "cli/attach/stream_copier.h"
#include "cli/compose/log_follower.h"
#include "cli/compose/operations/converger.h"
#include "cli/compose/operations/image_builder.h"
#include "cli/compose/operations/images.h"
#include "cli/compose/operations/startup.h"
#include "cli/compose/operations/subprocess.h"
#include "cli/compose/selection.h"
#include "cli/options/filters.h"
#include "cli/options/key_values.h"
#include "cli/terminal/stdio.h"
#include "compose/load/env_file.h"
#include "compose/normalize/normalize.h"
#include "compose/plan/convert.h"
#include "compose/spec/short_syntax.h"

namespace panal::compose {
namespace {

// Removes and returns the arguments after the service name, which form the container's command.
Result<std::vector<std::string>> take_container_command(CommandContext& ctx,
                                                        const std::string& command_name) {
  if (ctx.args.positional.empty()) return fail(Code::kInvalid, command_name + " requires a service name");
  std::vector<std::string> command(ctx.args.positional.begin() + 1, ctx.args.positional.end());
  ctx.args.positional.resize(1);
  return command;
}

bool has_terminal() { return ::isatty(0) && ::isatty(1); }

std::string random_hex(size_t digits) {
  std::string bytes(digits / 2, '\0');
  if (::getentropy(bytes.data(), bytes.size()) != 0) return std::string(digits, '0');
  return hex(bytes);
}

}  // namespace

Result<int> exec_command(CommandContext& ctx) {
  TRY(const std::vector<std::string> command, take_container_command(ctx, "exec"));
  if (command.empty()) return fail(Code::kInvalid, "exec requires a command to run");
  TRY(const ProjectState state, load_project_state(ctx));
  TRY(const ProjectContainer container, select_one_container(ctx, state, ctx.args.positional[0]));
  const Args& args = ctx.args;
  std::vector<std::string> argv = {"exec"};
  if (args.get_bool("detach"))
    argv.emplace_back("--detach");
  else if (args.get_bool("interactive"))
    argv.emplace_back("--interactive");
  if (has_terminal() && args.get_bool("tty") && !args.get_bool("no-tty") && !args.get_bool("detach"))
    argv.emplace_back("--tty");
  if (args.get_bool("privileged")) argv.emplace_back("--privileged");
  for (const char* flag : {"user", "workdir"}) {
    if (args.has(flag)) argv.insert(argv.end(), {std::string("--") + flag, args.get(flag)});
  }
  for (const std::string& variable : args.get_list("env")) argv.insert(argv.end(), {"--env", variable});
  argv.push_back(container.id);
  argv.insert(argv.end(), command.begin(), command.end());
  return run_cli(ctx, argv);
}

// Whether the argument has the form SERVICE:PATH instead of being a local path.
static bool is_container_path(const std::string& path) {
  return path.contains(':') && !path.starts_with('/') && !path.starts_with('.');
}

// An upload goes to all containers of the service, and a download comes from one.
static Result<std::vector<ProjectContainer>> select_copy_targets(const CommandContext& ctx,
                                                                 const ProjectState& state,
                                                                 const std::string& service, bool is_upload) {
  const auto index = ctx.args.get_int("index");
  std::vector<ProjectContainer> out = state.containers;
  std::erase_if(out, [&](const ProjectContainer& container) {
    return container.service != service || (index && container.number != index) ||
           (container.is_one_off && (index || !ctx.args.get_bool("all")));
  });
  if (out.empty()) return fail(Code::kNotFound, "no container found for service \"" + service + "\"");
  std::ranges::stable_partition(
      out, [](const ProjectContainer& container) { return container.state == "running"; });
  if (!is_upload) out.resize(1);
  return out;
}

Result<int> cp_command(CommandContext& ctx) {
  const std::vector<std::string> paths = ctx.args.positional;
  const bool is_upload = is_container_path(paths[1]);
  if (is_upload == is_container_path(paths[0]))
    return fail(Code::kInvalid,
                "cp requires a source and a destination, exactly one of which has the form SERVICE:PATH");
  ctx.args.positional.clear();
  TRY(const ProjectState state, load_project_state(ctx));
  const std::string& container_path = paths[is_upload];
  const size_t colon = container_path.find(':');
  TRY(const std::vector<ProjectContainer> containers,
      select_copy_targets(ctx, state, container_path.substr(0, colon), is_upload));
  if (containers.size() > 1 && paths[0] == "-")
    return fail(Code::kInvalid, "cannot copy stdin to several containers; select one with --index");
  for (const ProjectContainer& container : containers) {
    if (global_options().dry_run) {
      report_progress("Container", container.name, "Copied");
      continue;
    }
    std::vector<std::string> argv = {"cp"};
    for (const char* flag : {"archive", "follow-link"}) {
      if (ctx.args.get_bool(flag)) argv.push_back(std::string("--") + flag);
    }
    const std::string container_arg = container.id + container_path.substr(colon);
    argv.insert(argv.end(), {is_upload ? paths[0] : container_arg, is_upload ? container_arg : paths[1]});
    TRY(const int code, run_cli(ctx, argv));
    if (code) return code;
  }
  return 0;
}

Result<int> top_command(CommandContext& ctx) {
  TRY(const ProjectState state, load_project_state(ctx));
  TRY(const std::vector<ProjectContainer> containers, select_containers(ctx, state));
  for (const ProjectContainer& container : containers) {
    if (container.state != "running") continue;
    std::printf("%s\n", container.name.c_str());
    std::fflush(stdout);
    TRY(const int code, run_cli(ctx, {"top", container.id}));
    if (code) return code;
    std::puts("");
  }
  return 0;
}

static Dependencies dependency_mode(const Args& args, const char* flag) {
  return args.get_bool(flag) ? Dependencies::kIncluded : Dependencies::kExcluded;
}

Result<int> pull_command(CommandContext& ctx) {
  const Args& args = ctx.args;
  const std::string policy = args.get("policy");
  if (policy != "always" && policy != "missing")
    return fail(Code::kInvalid, "invalid value for --policy: \"" + policy + "\": must be always or missing");
  TRY(const Project project, load_command_project(ctx, args.positional));
  TRY(const std::vector<std::string> names,
      select_services(project, args.positional, dependency_mode(args, "include-deps")));
  std::set<std::string> pulled_images;
  std::set<std::string> buildable;
  for (const YamlEntry& service : project.section("services").entries)
    if (service.value.find("build")) buildable.insert(tagged_service_image(project, service.key));
  for (const std::string& name : names) {
    const YamlNode& service = *project.section("services").find(name);
    const std::string image = service.text_of("image");
    const bool can_build = buildable.contains(tagged_service_image(project, name));
    if (image.empty() || (can_build && args.get_bool("ignore-buildable")) ||
        !pulled_images.insert(image).second)
      continue;
    if (policy == "missing" && ctx.api.call("GET", "/images/" + url_encode(image) + "/json")) continue;
    const auto pulled = pull_image(ctx, project, name, args.get_bool("quiet"));
    if (pulled || can_build) continue;
    if (!args.get_bool("ignore-pull-failures")) return fail(pulled.error());
    warn(pulled.error().message);
  }
  return 0;
}

namespace {

// Pushes the images of the services that have both `build` and `image`.
Result<> push_images(CommandContext& ctx, const Project& project, const std::vector<std::string>& names) {
  for (const std::string& name : names) {
    const YamlNode& service = *project.section("services").find(name);
    const YamlNode* build = service.find("build");
    if (!build || !service.find("image")) continue;
    std::vector<std::string> images = {service.text_of("image")};
    const YamlNode* tags = build->find("tags");
    for (const YamlNode& tag : tags ? tags->items : std::vector<YamlNode>()) images.push_back(tag.text);
    for (const std::string& image : images) {
      if (global_options().dry_run) {
        report_progress("Image", image, "Pushed");
        continue;
      }
      std::vector<std::string> argv = {"push", image};
      if (ctx.args.get_bool("quiet")) argv.emplace_back("--quiet");
      TRY(const int code, run_cli(ctx, argv));
      if (code == 0) continue;
      const std::string message = "failed to push image " + image + " of service \"" + name + "\"";
      if (!ctx.args.get_bool("ignore-push-failures")) return fail(Code::kInternal, message);
      warn(message);
    }
  }
  return {};
}

}  // namespace

Result<int> push_command(CommandContext& ctx) {
  TRY(const Project project, load_command_project(ctx, ctx.args.positional));
  TRY(const std::vector<std::string> names,
      select_services(project, ctx.args.positional, dependency_mode(ctx.args, "include-deps")));
  TRYV(push_images(ctx, project, names));
  return 0;
}

Result<int> build_command(CommandContext& ctx) {
  const Args& args = ctx.args;
  TRY(const Project project, load_command_project(ctx, args.positional));
  TRY(const std::vector<std::string> names,
      select_services(project, args.positional, dependency_mode(args, "with-dependencies")));
  std::vector<std::string> flags;
  for (const char* flag : {"check", "no-cache", "pull", "quiet"}) {
    if (args.get_bool(flag)) flags.push_back(std::string("--") + flag);
  }
  for (const char* flag : {"build-arg", "builder", "memory", "progress", "provenance", "sbom", "ssh"}) {
    for (const std::string& value : args.get_list(flag))
      flags.insert(flags.end(), {std::string("--") + flag, value});
  }
  ImageBuilder builder(ctx, project, flags);
  bool has_built = false;
  for (const std::string& name : names) {
    if (!project.section("services").find(name)->find("build")) continue;
    TRYV(builder.build(name));
    has_built = true;
  }
  if (!has_built) warn("No services to build");
  if (args.get_bool("push")) TRYV(push_images(ctx, project, names));
  return 0;
}

Result<int> logs_command(CommandContext& ctx) {
  TRY(const ProjectState state, load_project_state(ctx));
  TRYV(select_containers(ctx, state));  // It rejects unknown services.
  const Args& args = ctx.args;
  FollowOptions options{.project = state.project.name,
                        .index = args.get_int("index"),
                        .follow = args.get_bool("follow"),
                        .show_timestamps = args.get_bool("timestamps")};
  if (!args.positional.empty()) options.services.emplace(args.positional.begin(), args.positional.end());
  TRY(const client::TimeRange range, cli::parse_time_range(args));
  client::Query range_query("?");
  range.add_to(range_query);
  std::string query = range_query.target().substr(1);
  if (const size_t until = query.find("&until="); until != query.npos) {
    options.until = query.substr(until);
    query.resize(until);
  }
  if (args.has("tail")) query += "&tail=" + url_encode(args.get("tail"));
  const bool follow = options.follow;
  LogPrinter printer(!args.get_bool("no-log-prefix"), should_use_colors(ctx));
  LogFollower follower(ctx.api, printer, std::move(options));
  TRYV(follower.start_logs(query));
  while (!follower.has_finished() && follower.status()) {
    if (follow && cli::stdout_is_closed()) cli::exit_by_sigpipe();
    std::this_thread::sleep_for(follow ? 20ms : 2ms);
  }
  const Result<> status = follower.status();
  exit_process(status ? Result<int>(0) : fail(status.error()));
}

namespace {

Result<> add_short_syntax(YamlNode& service, std::string_view field, ShortSyntax syntax,
                          const std::vector<std::string>& argv) {
  for (const std::string& value : argv) {
    TRY(const std::vector<YamlNode> expanded, expand_short_syntax(syntax, YamlNode::string(value)));
    YamlNode& list = service.at(field);
    if (!list.is_list()) list = YamlNode::list();
    list.items.insert(list.items.end(), expanded.begin(), expanded.end());
  }
  return {};
}

// Applies the flags of `run` to the in-memory definition of the service.
Result<> apply_run_flags(YamlNode& service, const Args& args, const std::vector<std::string>& command,
                         const Project& project) {
  const auto list = [](const std::vector<std::string>& argv) {
    YamlNode out = YamlNode::list();
    for (const std::string& value : argv) out.items.push_back(YamlNode::string(value));
    return out;
  };
  if (!command.empty()) service.at("command") = list(command);
  if (args.has("entrypoint")) {
    TRY(const std::vector<std::string> entrypoint, cli::parse_command_flag(args.get("entrypoint")));
    service.at("entrypoint") = list(entrypoint);
    if (command.empty()) service.erase("command");
  }
  if (args.has("user")) service.at("user") = YamlNode::string(args.get("user"));
  if (args.has("workdir")) service.at("working_dir") = YamlNode::string(args.get("workdir"));
  for (const std::string& path : args.get_list("env-from-file")) {
    TRY(const std::string text, read_project_file(path.starts_with('/') ? path : project.dir + "/" + path));
    const auto lines = parse_env_file(text, {[&](const std::string& name) -> std::optional<std::string> {
                                        const auto found = project.variables.find(name);
                                        if (found == project.variables.end()) return std::nullopt;
                                        return found->second;
                                      }});
    if (!lines) return fail(lines.error().code, path + ": " + lines.error().message);
    YamlNode& node = service.at("environment");
    if (!node.is_map()) node = YamlNode::map();
    for (const EnvEntry& line : *lines) node.at(line.name) = YamlNode::string(line.value);
  }
  for (const auto& [flag, field, opposite] :
       {std::tuple("cap-add", "cap_add", "cap_drop"), std::tuple("cap-drop", "cap_drop", "cap_add")}) {
    for (const std::string& capability : args.get_list(flag)) {
      if (YamlNode* other = service.find(opposite))
        std::erase_if(other->items, [&](const YamlNode& item) { return item.text == capability; });
      YamlNode& node = service.at(field);
      if (!node.is_list()) node = YamlNode::list();
      node.items.push_back(YamlNode::string(capability));
    }
  }
  for (const auto& [flag, field] : {std::pair("env", "environment"), std::pair("label", "labels")}) {
    for (const std::string& pair : args.get_list(flag)) {
      YamlNode& node = service.at(field);
      if (!node.is_map()) node = YamlNode::map();
      const size_t equals = pair.find('=');
      if (equals != std::string::npos)
        node.at(pair.substr(0, equals)) = YamlNode::string(pair.substr(equals + 1));
      else if (const auto value = project.variables.find(pair); value != project.variables.end())
        node.at(pair) = YamlNode::string(value->second);
    }
  }
  if (args.get_bool("detach") || !has_terminal() || args.get_bool("no-TTY") || !args.get_bool("tty"))
    service.erase("tty");
  else
    service.at("tty") = YamlNode::boolean(true);
  service.at("stdin_open") = YamlNode::boolean(args.get_bool("interactive"));
  // The service's regular container may already publish the ports.
  if (!args.get_bool("service-ports")) service.erase("ports");
  TRYV(add_short_syntax(service, "ports", ShortSyntax::kPort, args.get_list("publish")));
  TRYV(add_short_syntax(service, "volumes", ShortSyntax::kVolumeSchema, args.get_list("volume")));
  const PathContext paths{project.dir, std::getenv("HOME") ? std::getenv("HOME") : "/"};
  SourceFiles sources;
  return normalize_object(service, kServiceSchema, "run", paths, sources);
}

}  // namespace

Result<int> run_command(CommandContext& ctx) {
  TRY(const std::vector<std::string> command, take_container_command(ctx, "run"));
  const std::string name = ctx.args.positional[0];
  const Args& args = ctx.args;
  if (args.get_bool("quiet")) global_options().is_quiet = true;
  TRY(Project project, load_command_project(ctx, {name}));
  YamlNode* service = project.model.find("services")->find(name);
  if (!service) return fail(Code::kNotFound, "no such service: " + name);

  UpOptions dependency_options;
  dependency_options.recreate = RecreatePolicy::kNever;
  dependency_options.recreate_dependencies = RecreatePolicy::kNever;
  TRY(dependency_options.pull, parse_pull_policy(args));
  dependency_options.remove_orphans = args.get_bool("remove-orphans");
  dependency_options.quiet_pull = args.get_bool("quiet-pull");
  dependency_options.quiet_build = args.get_bool("quiet-build");
  if (const YamlNode* depends_on = service->find("depends_on"); depends_on && !args.get_bool("no-deps")) {
    for (const YamlEntry& dependency : depends_on->entries)
      if (project.section("services").find(dependency.key))
        dependency_options.services.push_back(dependency.key);
  }
  if (!dependency_options.services.empty()) {
    Converger dependencies(ctx, project, dependency_options);
    TRYV(dependencies.create_resources());
    TRYV(dependencies.start());
    TRYV(wait_for_dependencies(ctx.api, project, name));
  }
  // Prepares only the service's image, networks and volumes.
  UpOptions service_options;
  service_options.services = {name};
  service_options.include_dependencies = false;
  service_options.force_build = args.get_bool("build");
  service_options.pull = dependency_options.pull;
  service_options.quiet_pull = args.get_bool("quiet-pull");
  service_options.quiet_build = args.get_bool("quiet-build");
  service_options.create_containers = false;
  Converger converger(ctx, project, service_options);
  TRYV(converger.create_resources());
  TRYV(apply_run_flags(*service, args, command, project));
  TRY(const std::string id, converger.create_one_off({.service = name,
                                                      .name = args.get("name"),
                                                      .slug = random_hex(64),
                                                      .use_aliases = args.get_bool("use-aliases"),
                                                      .auto_remove = args.get_bool("rm")}));
  if (args.get_bool("detach")) {
    TRYV(post(ctx.api, "/containers/" + id + "/start"));
    std::puts(id.c_str());
    return 0;
  }
  const auto code = run_cli(ctx, args.get_bool("interactive")
                                     ? std::vector<std::string>{"start", "--attach", "--interactive", id}
                                     : std::vector<std::string>{"start", "--attach", id});
  // This removes a container that failed to start. The request fails for one that is still running, which
  // AutoRemove then removes.
  if (args.get_bool("rm")) (void)remove(ctx.api, "/containers/" + id + "?v=1");
  return code;
}

}  // namespace panal::compose
