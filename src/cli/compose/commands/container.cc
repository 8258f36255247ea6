// Implements attach, commit, export, stats, exec, cp and top. Each selects containers and then delegates to
// the `panal` command of the same name.
#include <algorithm>
#include <cstdio>

#include "cli/compose/commands/command_context.h"
#include "cli/compose/commands/commands.h"
#include "cli/compose/operations/delegate.h"

namespace panal::compose {

namespace {

// Runs `panal COMMAND FLAGS... CONTAINER ARGS...` for one container of a service, and passes on the listed
// flags.
Result<int> delegate_to_container_command(CommandContext& ctx, const std::string& command_name,
                                          std::initializer_list<const char*> flags,
                                          const std::vector<std::string>& extra_args = {}) {
  const std::string service = ctx.args.positional[0];
  TRY(const ProjectState state, load_project_state(ctx, SelectionKind::kInspect, {}));
  TRY(const ProjectContainer container, select_one_container(ctx, state, service));
  // Only commit and export get here in a dry run, because attach rejects --dry-run.
  if (ctx.dry_run) {
    ctx.report("Container", container.name, command_name == "commit" ? "Committed" : "Exported");
    return 0;
  }
  std::vector<std::string> argv = {command_name};
  for (const char* flag : flags) {
    for (const std::string& value : ctx.args.get_list(flag))
      argv.push_back("--" + std::string(flag) + "=" + value);
  }
  argv.push_back(container.id);
  argv.insert(argv.end(), extra_args.begin(), extra_args.end());
  return spawn_cli(ctx, argv);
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
  TRY(const ProjectState state, load_project_state(ctx, SelectionKind::kInspect, ctx.args.positional));
  std::vector<std::string> argv = {"stats"};
  for (const char* flag : {"format", "no-stream", "no-trunc"}) {
    if (ctx.args.has(flag)) argv.push_back("--" + std::string(flag) + "=" + ctx.args.get(flag));
  }
  // Without container arguments, `panal stats` would show the containers of other projects too.
  const size_t flags = argv.size();
  for (const ProjectContainer& container : state.selection.containers) {
    if (container.is_running() || ctx.args.get_bool("all")) argv.push_back(container.name);
  }
  if (argv.size() == flags)
    return fail(Code::kNotFound, "the project has no running containers; start them with `panal compose up`");
  return spawn_cli(ctx, argv);
}

Result<int> exec_command(CommandContext& ctx) {
  const std::vector<std::string> command = take_container_command(ctx.args);
  TRY(const ProjectState state, load_project_state(ctx, SelectionKind::kInspect, {}));
  TRY(const ProjectContainer container, select_one_container(ctx, state, ctx.args.positional[0]));
  const Args& args = ctx.args;
  std::vector<std::string> argv = {"exec"};
  // --interactive and --tty default to true here, so a detached command must not inherit them.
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
  for (const std::string& variable : args.get_list("env"))
    argv.insert(argv.end(), {"--env", with_env_file_value(ctx, state.project, variable)});
  argv.push_back(container.id);
  argv.insert(argv.end(), command.begin(), command.end());
  return spawn_cli(ctx, argv);
}

// Whether the argument has the form SERVICE:PATH instead of being a local path.
static bool is_container_path(const std::string& path) {
  return path.contains(':') && !path.starts_with('/') && !path.starts_with('.');
}

// Returns the containers that `compose cp` works on. An upload goes to all containers of the service, and a
// download comes from one.
static Result<std::vector<ProjectContainer>> select_copy_targets(const CommandContext& ctx,
                                                                 const ProjectState& state,
                                                                 const std::string& service, bool is_upload) {
  // Index 0 selects all replicas. One-off containers are included only with --all and without an index.
  const auto index = ctx.args.get_int("index");
  std::vector<ProjectContainer> out = state.selection.containers;
  std::erase_if(out, [&](const ProjectContainer& container) {
    return container.service != service || (index && container.number != index) ||
           (container.is_one_off && (index || !ctx.args.get_bool("all")));
  });
  if (out.empty()) return fail(Code::kNotFound, "no container found for service \"" + service + "\"");
  // A download uses the first container, so running ones come first.
  std::ranges::stable_partition(out,
                                [](const ProjectContainer& container) { return container.is_running(); });
  if (!is_upload) out.resize(1);
  return out;
}

Result<int> cp_command(CommandContext& ctx) {
  const std::vector<std::string> paths = ctx.args.positional;
  const bool is_upload = is_container_path(paths[1]);
  if (is_upload == is_container_path(paths[0]))
    return fail(Code::kInvalid,
                "cp requires a source and a destination, exactly one of which has the form SERVICE:PATH");
  TRY(const ProjectState state, load_project_state(ctx, SelectionKind::kInspect, {}));
  // The container path is the second argument of an upload and the first of a download.
  const std::string& container_path = paths[is_upload];
  const size_t colon = container_path.find(':');
  TRY(const std::vector<ProjectContainer> containers,
      select_copy_targets(ctx, state, container_path.substr(0, colon), is_upload));
  if (containers.size() > 1 && paths[0] == "-")
    return fail(Code::kInvalid, "cannot copy stdin to several containers; select one with --index");
  for (const ProjectContainer& container : containers) {
    if (ctx.dry_run) {
      ctx.report("Container", container.name, "Copied");
      continue;
    }
    std::vector<std::string> argv = {"cp"};
    for (const char* flag : {"archive", "follow-link"}) {
      if (ctx.args.get_bool(flag)) argv.push_back(std::string("--") + flag);
    }
    const std::string container_arg = container.id + container_path.substr(colon);
    argv.insert(argv.end(), {is_upload ? paths[0] : container_arg, is_upload ? container_arg : paths[1]});
    TRY(const int code, spawn_cli(ctx, argv));
    if (code) return code;
  }
  return 0;
}

Result<int> top_command(CommandContext& ctx) {
  TRY(const ProjectState state, load_project_state(ctx, SelectionKind::kInspect, ctx.args.positional));
  for (const ProjectContainer& container : state.selection.containers) {
    if (!container.is_running()) continue;
    std::printf("%s\n", container.name.c_str());
    std::fflush(stdout);
    TRY(const int code, run_cli(ctx, {"top", container.id}));
    if (code) return code;
    std::puts("");
  }
  return 0;
}

}  // namespace panal::compose
