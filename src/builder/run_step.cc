#include "builder/run_step.h"

#include "base/log.h"
#include "base/text.h"
#include "builder/mount_stubs.h"
#include "engine/images/emulation.h"

namespace panal {

// Returns whether the instruction is a single here-document without a command in front of it.
static bool is_bare_heredoc(const Instruction& instruction) {
  return instruction.heredocs.size() == 1 && trim(instruction.rest) == instruction.heredocs[0].token;
}

// Returns the script for the shell form. Here-documents are appended for the shell to parse.
static std::string shell_script(const Instruction& instruction) {
  if (instruction.heredocs.empty()) return instruction.rest;
  if (is_bare_heredoc(instruction)) return instruction.heredocs[0].content;
  std::string script = instruction.rest + "\n";
  for (const auto& heredoc : instruction.heredocs) script += heredoc.content + heredoc.name + "\n";
  return script;
}

// Returns the network mode of a RUN step: its --network flag, or else that of the build. Only the client can
// grant access to the host's network, never the Dockerfile or a base image's ONBUILD.
static Result<std::string> resolve_network_mode(const Instruction& instruction, const BuildRequest& request) {
  std::string network = instruction.flag("network");
  if (network.empty() || network == "default") return request.network;
  if (network != "none" && network != "host")
    return fail(Code::kInvalid, "unsupported network mode " + network);
  if (network == "host" && !request.allow_host_network && request.network != "host")
    return fail(Code::kForbidden,
                "network.host is not allowed: to let RUN use the host's network, build with --allow "
                "network.host or --network host");
  return network;
}

// The runtime executes the program after the container has started, so it reports a failure as the first line
// of standard error: "exec container process `/x`: Exec format error", or "exec /x: exec format error".
static bool is_exec_format_error(std::string_view text) {
  const std::string line = lower(text.substr(0, text.find('\n')));
  return (line.starts_with("exec ") || line.contains("exec container process")) &&
         line.contains("exec format error");
}

std::vector<std::string> RunStep::command() const {
  if (instruction_.exec_form) return instruction_.args;
  std::vector<std::string> argv = stage_.config().shell;
  if (argv.empty()) argv = {"/bin/sh", "-c"};
  argv.push_back(shell_script(instruction_));
  return argv;
}

ContainerConfig RunStep::container_config(std::vector<std::string> argv,
                                          std::vector<std::string> build_args) const {
  ContainerConfig config;
  config.image = stage_.image().id();
  config.cmd = std::move(argv);
  // These two values disable the image's ENTRYPOINT and HEALTHCHECK for the command.
  config.entrypoint = std::vector<std::string>{""};
  config.healthcheck = HealthConfig{.test = {"NONE"}};
  config.env = std::move(build_args);
  for (auto& entry : stage_.arguments().proxy_environment()) config.env.push_back(std::move(entry));
  for (const auto& entry : mounts_.environment()) config.env.push_back(entry);
  // BuildKit's hostname is constant, because commands may record it.
  if (deps_.is_buildkit())
    config.hostname = deps_.arguments.provided("BUILDKIT_SANDBOX_HOSTNAME").value_or("buildkitsandbox");
  return config;
}

Task<Result<>> RunStep::execute() {
  if (stage_.image().id().empty())
    co_return fail(
        Code::kInvalid,
        "RUN has nothing to run in: the stage is based on scratch and has no files; use another base image");
  if (const std::string security = instruction_.flag("security"); !security.empty() && security != "sandbox")
    co_return fail(Code::kUnsupported, "RUN --security=" + security + " is not supported");
  CO_TRY(std::string network_mode, resolve_network_mode(instruction_, deps_.request));

  auto result = co_await mounts_.prepare(instruction_);
  if (result) result = co_await execute_with_mounts(std::move(network_mode));
  co_await mounts_.release();
  co_return result;
}

// Returns the part of a cache key that distinguishes ["a b"] from ["a", "b"], whose history texts are equal.
// It is empty if no word has a space, so that such steps keep the keys that earlier releases stored.
static std::string word_boundaries(const std::vector<std::string>& words) {
  std::string out;
  for (size_t i = 0; i < words.size(); ++i)
    if (words[i].contains(' ')) out += " " + std::to_string(i) + ":" + std::to_string(words[i].size());
  return out;
}

// Takes the step from the cache, or else runs its command and commits the result. `mounts_` must be prepared.
Task<Result<>> RunStep::execute_with_mounts(std::string network_mode) {
  std::vector<std::string> argv = command();
  const std::string command_line = join(argv, " ");
  // Docker's history lists the arguments before the command: "|2 A=1 B=2 /bin/sh -c make".
  const std::vector<std::string> build_args = stage_.arguments().run_environment(stage_.config().env);
  StageImage::Step step{.created_by = command_line};
  if (!build_args.empty())
    step.created_by =
        "|" + std::to_string(build_args.size()) + " " + join(build_args, " ") + " " + command_line;
  const std::string boundaries =
      word_boundaries(build_args) + (instruction_.exec_form ? word_boundaries(argv) : "");
  step.key =
      deps_.engine.layers.sha256(step.created_by + mounts_.cache_key() + " " + network_mode + boundaries);
  // An imported cache is searched by the history text, which must therefore change with the mounted files.
  if (!mounts_.bound_content().empty())
    step.created_by += " # bind:" + deps_.engine.layers.sha256(mounts_.bound_content());
  CO_TRY(const bool hit, co_await stage_.image().try_cache(step));
  if (hit) co_return Result<>{};

  // A here-document with a #! line runs as a program of its own, from the same path as in BuildKit.
  const bool is_script = is_bare_heredoc(instruction_) && argv.back().starts_with("#!");
  if (is_script) {
    const std::string script_path = "/dev/pipes/" + instruction_.heredocs[0].name;
    CO_TRYV(mounts_.add_script(argv.back(), script_path));
    argv = {script_path};
  }
  ContainerConfig config = container_config(argv, build_args);
  HostConfig host = deps_.request.host;
  host.network_mode = std::move(network_mode);
  host.mounts = mounts_.mounts();
  // forward_output() attaches to the container, so its output needs no log.
  host.log_config.type = "none";
  if (deps_.is_buildkit()) host.extra_hosts.push_back(config.hostname + ":127.0.0.1");

  // The advice is empty unless this machine probably cannot run programs of the stage's platform.
  const std::string advice = emulation_advice(stage_.image().platform());
  const auto exited = co_await run_container(std::move(step), std::move(config), std::move(host));
  if (exited && *exited == 0) co_return Result<>{};
  if (!advice.empty() && is_exec_format_error(exited ? stderr_start_ : exited.error().message))
    co_return fail(Code::kInternal,
                   "failed to run '" + command_line +
                       "': " + (exited ? "exit code " + std::to_string(*exited) : exited.error().message) +
                       "; " + advice);
  CO_TRY(const int exit_code, exited);
  failed_command_ = FailedCommand{is_script ? argv[0] : command_line, exit_code};
  co_return fail(Code::kInternal,
                 "The command '" + command_line + "' returned a non-zero code: " + std::to_string(exit_code));
}

// Passes the container's output to the reporter until it ends, and keeps the start of stderr in
// `stderr_start_`.
Task<void> RunStep::forward_output(LivePtr container) {
  // The call waits for the container to start, and yields null if it does not.
  auto attached = co_await deps_.engine.containers.streams().attach(
      container, /*want_stdin=*/false, [this] { return deps_.cancel->is_cancelled(); });
  if (!attached || !*attached) co_return;
  for (;;) {
    auto chunk = co_await (*attached)->read();
    if (!chunk || chunk->data.empty()) co_return;
    constexpr size_t kMaxStderrStartBytes = 8192;  // holds an error message with the longest path
    constexpr int kStderr = 2;
    if (chunk->stream == kStderr)
      stderr_start_ += chunk->data.substr(0, kMaxStderrStartBytes - stderr_start_.size());
    co_await deps_.reporter.on_output(stage_.index(), chunk->stream, std::move(chunk->data));
  }
}

// Returns the exit code once the container has exited and all of its output has been reported.
Task<Result<int>> RunStep::start_and_wait(LivePtr container) {
  Containers& containers = deps_.engine.containers;
  // A cancellation of the build kills the container, which ends the wait below.
  // The result is ignored, because the container may have exited already.
  const auto kill = [&]() -> Task<void> { (void)co_await containers.lifecycle().kill(container, "KILL"); };
  Scope scope;
  const auto run = [&]() -> Task<Result<int>> {
    CO_TRYV(co_await containers.lifecycle().start(container));
    deps_.cancel->on_cancel(this, [&] { scope.spawn(kill()); });
    auto exit_code =
        co_await containers.lifecycle().wait(container, WaitUntil::kNotRunning, /*is_cancelled=*/nullptr);
    deps_.cancel->remove_callback(this);
    if (deps_.cancel->is_cancelled()) co_return fail(build_cancelled());
    co_return exit_code;
  };
  scope.spawn(forward_output(container));
  auto exit_code = co_await run();
  co_await scope.join();
  co_return exit_code;
}

static Task<void> remove_build_container(Containers& containers, LivePtr container) {
  const auto removed = co_await containers.lifecycle().remove(container, /*force=*/true, /*volumes=*/true);
  if (!removed)
    log::warn("failed to remove a build container",
              {{"container", container->record.id}, {"error", removed.error().message}});
}

// Runs the command in a new container and returns its exit code. If that is 0, it commits the container's
// changes as the step. It then removes the container, unless the request keeps it.
Task<Result<int>> RunStep::run_container(StageImage::Step step, ContainerConfig config, HostConfig host) {
  Containers& containers = deps_.engine.containers;
  CO_TRY(const CreateResult created,
         co_await containers.create("", std::move(config), std::move(host), {}, ContainerOrigin::kBuild));
  CO_TRY(const LivePtr container, containers.find(created.id));
  // Secret variables are set on the live container only, because its config is stored on disk.
  container->secret_env = mounts_.secret_environment();
  // As in Docker, only the classic builder's steps get the init layer with /.dockerenv and /etc/mtab.
  container->init_layer = !deps_.is_buildkit();
  co_await deps_.reporter.on_container_created(stage_.index(), created.id);

  std::vector<std::string> mount_targets = {"/proc",      "/sys",          "/dev",
                                            "/etc/hosts", "/etc/hostname", "/etc/resolv.conf"};
  for (const auto& mount : container->record.mounts) mount_targets.push_back(mount.destination);
  const auto exit_code = co_await start_and_wait(container);
  const bool succeeded = exit_code && *exit_code == 0;
  // The empty files that served as mount points must not become part of the layer. "diff" is the upper
  // directory.
  remove_mount_stubs(containers.rootfs(container->record) + "/diff", mount_targets);

  const LayerProducer write_layer = [&](Sink sink) {
    return containers.files().export_layer(container, ContainerFiles::Pause::kNo, std::move(sink),
                                           deps_.arguments.source_date_epoch());
  };
  Result<> committed;
  if (succeeded) committed = co_await stage_.image().commit(std::move(step), write_layer);

  const BuildRequest& request = deps_.request;
  if (exit_code && (request.keep_containers || (request.keep_failed_containers && !succeeded))) {
    // If this fails, the next startup removes the container as a leftover of a build.
    (void)co_await containers.updates().release_from_build(container);
  } else if (deps_.is_buildkit()) {
    // Only the classic builder reports the removal.
    deps_.workspace.clean_up_in_background(remove_build_container(containers, container));
  } else {
    co_await remove_build_container(containers, container);
    if (succeeded) co_await deps_.reporter.on_container_removed(stage_.index(), created.id);
  }
  CO_TRYV(committed);
  co_return exit_code;
}

}  // namespace panal
