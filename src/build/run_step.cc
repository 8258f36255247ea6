// Implements RUN. The command runs in a container of the current image, and its changes become the next
// layer.
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>

#include "base/fd.h"
#include "base/log.h"
#include "base/path.h"
#include "base/text.h"
#include "build/mount_stubs.h"
#include "build/stage_builder.h"

namespace panal {

struct StageBuilder::RunMounts {
  std::vector<Mount> mounts;
  std::string cache_key;                 // the mounts' part of the step's cache key
  std::vector<std::string> cache_names;  // cache mounts to release
  std::vector<std::string> binds;        // bind mounts to unmount
  std::vector<std::string> roots;        // root file systems to unmount after the binds
  std::vector<std::string> tmpfs_dirs;   // tmpfs mounts that hold secrets and sockets
  std::vector<std::unique_ptr<LocalListener>> agents;
  std::vector<std::string> environment;  // such as SSH_AUTH_SOCK
  std::vector<std::string> secret_environment;
};

static Mount bind_mount(const std::string& source, const std::string& target, bool read_only) {
  Mount mount;
  mount.type = "bind";
  mount.source = source;
  mount.target = target;
  mount.read_only = read_only;
  return mount;
}

static std::string resolve_mount_target(const std::string& target, const std::string& working_dir) {
  return "/" + clean_path(target.starts_with('/') ? target : working_dir + "/" + target);
}

Task<Result<>> StageBuilder::prepare_bind(const RunMount& mount, RunMounts& mounts) {
  CO_TRY(const auto named_context, co_await build_.find_named_context(mount.from));
  const bool is_directory = mount.from.empty() || (named_context && named_context->image_id.empty());
  if (mount.from.empty()) CO_TRYV(co_await build_.ensure_context());
  std::string root = mount.from.empty() ? build_.context_.root
                     : is_directory     ? named_context->files.root
                                        : "";
  const std::string source = mount.source.empty() ? "/" : mount.source;
  const auto digest_of_source = [&](bool stage) {
    CopyRequest source_options;
    source_options.trees.push_back({root, {}, stage});
    source_options.sources.push_back({0, source, false});
    source_options.destination = "/";
    return deps_.files.copy_digest(std::move(source_options));
  };
  if (!is_directory) {
    CO_TRY(const std::string id, co_await resolve_source_image(mount.from));
    CO_TRY(const std::string dir, co_await build_.mount_image(id, LayerStore::IdMapping::kMapped));
    mounts.roots.push_back(dir);
    root = dir + "/merged";
    if (source == "/") {
      mounts.cache_key += " bind:" + id;
    } else {  // only the mounted path affects the cache key
      CO_TRY(const CopyDigest digest, co_await digest_of_source(true));
      mounts.cache_key += " bind:" + digest.digest;
    }
  } else {
    CO_TRY(const CopyDigest digest, co_await digest_of_source(false));
    mounts.cache_key += " bind:" + digest.digest;
    if (!mount.read_only) {  // an overlay discards the writes
      const std::string dir = build_.new_path("root");
      CO_TRYV(make_dirs(dir, 0700));
      CO_TRYV(co_await deps_.layers.mount_directory_overlay(dir, root));
      mounts.roots.push_back(dir);
      root = dir + "/merged";
    } else {
      root = deps_.layers.mapped_path(root);
    }
  }
  const std::string bind_path = build_.new_path("bind");
  CO_TRYV(deps_.layers.bind_in_root(root, source, bind_path));
  mounts.binds.push_back(bind_path);
  mounts.mounts.push_back(
      bind_mount(bind_path, resolve_mount_target(mount.target, draft_.config.working_dir), mount.read_only));
  co_return Result<>{};
}

Task<Result<>> StageBuilder::prepare_cache(const RunMount& mount, RunMounts& mounts) {
  const std::string target = (mount.target.starts_with('/') ? "/" : "") + clean_path(mount.target);
  std::string id = mount.id.empty() ? target : mount.id;
  if (const std::string cache_namespace = build_.build_arg("BUILDKIT_CACHE_MOUNT_NS");
      !cache_namespace.empty())
    id = cache_namespace + "/" + id;
  const std::string key = deps_.layers.sha256(id).substr(7, 32);
  CO_TRY(const CacheDirectory cache_dir,
         co_await build_.cache_mounts_.acquire(key, mount.sharing, build_.cancel_));
  mounts.cache_names.push_back(cache_dir.name);
  const auto set_owner = [&mount](const std::string& path) -> Result<> {
    if (::chown(path.c_str(), mount.uid, mount.gid) != 0 ||
        ::chmod(path.c_str(), mount.mode.value_or(0755)) != 0)
      return fail(sys_error(errno, "chown", path));
    return {};
  };
  const bool is_empty = list_dir(cache_dir.path).empty();
  if (is_empty && mount.from.empty()) CO_TRYV(set_owner(cache_dir.path));
  if (is_empty && !mount.from.empty()) {
    CO_TRY(const std::string image, co_await resolve_source_image(mount.from));
    CO_TRY(const std::string dir, co_await build_.mount_image(image));
    mounts.roots.push_back(dir);
    const std::string seed_dir = build_.new_path("cache");  // replaces the cache once it is complete
    CO_TRYV(make_dirs(seed_dir, 0755));
    CO_TRYV(
        co_await deps_.layers.copy_up(dir + "/merged", mount.source.empty() ? "/" : mount.source, seed_dir));
    CO_TRYV(set_owner(seed_dir));
    // ENOTEMPTY means that another build has seeded the cache first.
    if (::rename(seed_dir.c_str(), cache_dir.path.c_str()) != 0 && errno != ENOTEMPTY)
      co_return fail(sys_error(errno, "rename", cache_dir.path));
  }
  std::string source = cache_dir.path;
  const bool use_subdir = mount.from.empty() && !mount.source.empty();
  if (use_subdir || deps_.layers.mapped_path(source) != source) {
    source = build_.new_path("bind");
    CO_TRYV(deps_.layers.bind_in_root(deps_.layers.mapped_path(cache_dir.path),
                                      use_subdir ? mount.source : "/", source));
    mounts.binds.push_back(source);
  }
  mounts.mounts.push_back(
      bind_mount(source, resolve_mount_target(mount.target, draft_.config.working_dir), mount.read_only));
  co_return Result<>{};
}

// `dir` is a tmpfs owned by the container's root user, so its owner is the offset for user namespace
// remapping.
static Result<> set_owner_and_mode(const std::string& file, const std::string& dir, const RunMount& mount,
                                   uint32_t mode) {
  struct stat root{};
  if (::stat(dir.c_str(), &root) != 0) return fail(sys_error(errno, "stat", dir));
  if (mount.uid > INT32_MAX || mount.gid > INT32_MAX)  // The sums below would wrap around to root.
    return fail(Code::kInvalid, "uids and gids must be in range 0-2147483647");
  if (::chown(file.c_str(), root.st_uid + mount.uid, root.st_gid + mount.gid) != 0 ||
      ::chmod(file.c_str(), mount.mode.value_or(mode)) != 0)
    return fail(sys_error(errno, "chown", file));
  return {};
}

Task<Result<>> StageBuilder::prepare_ssh_agent(const RunMount& mount, RunMounts& mounts) {
  const std::string dir = build_.new_path("agent"), file = dir + "/agent";
  CO_TRYV(deps_.layers.mount_shm(dir, 64 << 10, LayerStore::IdMapping::kMapped));
  mounts.tmpfs_dirs.push_back(dir);
  const std::string id = mount.id.empty() ? "default" : mount.id;
  CO_TRY(auto listener, co_await build_.client_->forward_ssh_agent(id, file));
  if (!listener && mount.required)
    co_return fail(Code::kInvalid, "no SSH key \"" + id + "\" forwarded from the client");
  if (!listener) co_return Result<>{};
  const std::string target = mount.target.empty()
                                 ? "/run/buildkit/ssh_agent." + std::to_string(mounts.agents.size())
                                 : resolve_mount_target(mount.target, draft_.config.working_dir);
  mounts.agents.push_back(std::move(listener));
  if (mounts.agents.size() == 1) mounts.environment.push_back("SSH_AUTH_SOCK=" + target);
  mounts.mounts.push_back(bind_mount(file, target, false));
  co_return set_owner_and_mode(file, dir, mount, 0600);
}

// The secret is kept in a tmpfs while the command runs. It is not part of the cache key.
Task<Result<>> StageBuilder::prepare_secret(const RunMount& mount, RunMounts& mounts) {
  const std::string id = secret_id(mount);
  if (id.empty()) co_return fail(Code::kInvalid, "one of source, target required");
  CO_TRY(const auto data, co_await build_.client_->get_secret(id));
  if (!data && mount.required) co_return fail(Code::kNotFound, "secret " + id + ": not found");
  if (!data) co_return Result<>{};
  if (!mount.env.empty()) {
    if (data->contains('\0'))
      co_return fail(Code::kInvalid, "secret " + id +
                                         " contains a NUL byte, so it cannot be the value of the variable " +
                                         mount.env + "; mount it as a file");
    mounts.secret_environment.push_back(mount.env + "=" + *data);
    if (mount.target.empty()) co_return Result<>{};
  }
  const std::string dir = build_.new_path("secret");
  CO_TRYV(make_dirs(dir, 0700));
  CO_TRYV(deps_.layers.mount_shm(dir, static_cast<int64_t>(data->size()) + (64 << 10),
                                 LayerStore::IdMapping::kMapped));
  mounts.tmpfs_dirs.push_back(dir);
  const std::string file = dir + "/secret";
  CO_TRYV(write_file(file, *data));
  CO_TRYV(set_owner_and_mode(file, dir, mount, 0400));
  const std::string target = mount.target.empty()
                                 ? "/run/secrets/" + id.substr(id.rfind('/') + 1)
                                 : resolve_mount_target(mount.target, draft_.config.working_dir);
  mounts.mounts.push_back(bind_mount(file, target, true));
  co_return Result<>{};
}

Task<Result<>> StageBuilder::prepare_mounts(const Instruction& instruction, RunMounts& mounts) {
  for (const auto& [flag, value] : instruction.flags) {
    if (flag != "mount") continue;
    const auto expand = [this](const std::string& word) {
      return expand_word(word, build_.file_.escape, variables());
    };
    CO_TRY(const std::string text, expand(value));
    CO_TRY(const RunMount mount, parse_run_mount(value, expand));
    const bool has_default_target =
        mount.type == RunMount::Type::kSecret || mount.type == RunMount::Type::kSsh;
    if (!has_default_target && resolve_mount_target(mount.target, draft_.config.working_dir) == "/")
      co_return fail(Code::kInvalid, "invalid mount target \"/\"");
    mounts.cache_key += " " + text;  // the mount options also affect the cache key
    switch (mount.type) {
      case RunMount::Type::kBind:
        CO_TRYV(co_await prepare_bind(mount, mounts));
        break;
      case RunMount::Type::kCache:
        CO_TRYV(co_await prepare_cache(mount, mounts));
        break;
      case RunMount::Type::kTmpfs: {
        Mount tmpfs;
        tmpfs.type = "tmpfs";
        tmpfs.target = resolve_mount_target(mount.target, draft_.config.working_dir);
        tmpfs.tmpfs_size_bytes = mount.size_bytes;
        tmpfs.tmpfs_mode = static_cast<int>(mount.mode.value_or(01777));
        tmpfs.tmpfs_options = {{"exec"}};  // installers run programs from /tmp
        mounts.mounts.push_back(std::move(tmpfs));
        break;
      }
      case RunMount::Type::kSecret:
        if (build_.client_) {
          CO_TRYV(co_await prepare_secret(mount, mounts));
          break;
        }
        [[fallthrough]];  // the classic API cannot provide secrets
      case RunMount::Type::kSsh:
        if (build_.client_) {
          CO_TRYV(co_await prepare_ssh_agent(mount, mounts));
          break;
        }
        if (mount.required)
          co_return fail(Code::kUnsupported,
                         mount.type == RunMount::Type::kSsh
                             ? "no SSH key \"" + (mount.id.empty() ? "default" : mount.id) +
                                   "\" forwarded from the client: the classic builder does not support SSH "
                                   "mounts; use BuildKit"
                             : "secret " + (mount.id.empty() ? mount.target : mount.id) +
                                   ": not found: the classic builder does not support secrets; use BuildKit");
        break;
    }
  }
  co_return Result<>{};
}

Task<void> StageBuilder::release_mounts(RunMounts& mounts) {
  for (const auto& name : mounts.cache_names) build_.cache_mounts_.release(name);
  for (const auto& bind : mounts.binds) (void)deps_.layers.unmount(bind);
  for (const auto& agent : mounts.agents) co_await agent->shutdown();
  for (const auto& dir : mounts.tmpfs_dirs) deps_.layers.unmount_shm(dir);
  for (const auto& root : mounts.roots) (void)co_await deps_.layers.remove_rootfs(root);
}

// Returns the script for the shell form. Here-documents are appended for the shell to parse.
static std::string shell_script(const Instruction& instruction) {
  if (instruction.heredocs.empty()) return instruction.rest;
  if (instruction.heredocs.size() == 1 && trim(instruction.rest) == instruction.heredocs[0].token)
    return instruction.heredocs[0].content;
  std::string out = instruction.rest + "\n";
  for (const auto& heredoc : instruction.heredocs) out += heredoc.content + heredoc.name + "\n";
  return out;
}

// Programs read either the lowercase or the uppercase name, so BuildKit sets both.
static std::vector<std::string> proxy_spellings(const std::string& name, bool both_cases) {
  if (!both_cases) return {name};
  std::string upper_name = name;
  for (char& c : upper_name)
    if (c >= 'a' && c <= 'z') c = static_cast<char>(c - 'a' + 'A');
  return {lower(name), upper_name};
}

// Adds the proxy variables and the hostname. They need no ARG and are not part of the cache key.
void StageBuilder::add_implicit_environment(ContainerConfig& config) const {
  const bool is_buildkit = build_.client_ != nullptr;
  const auto& args = build_.request_.args;
  for (const auto& [name, value] : args)
    if (value && is_proxy_arg(name) && !args_.contains(name))
      for (const auto& spelling : proxy_spellings(name, is_buildkit))
        config.env.push_back(spelling + "=" + *value);
  if (!is_buildkit) return;
  const auto hostname = args.find("BUILDKIT_SANDBOX_HOSTNAME");
  config.hostname = "buildkitsandbox";  // constant, because commands may record it
  if (hostname != args.end() && hostname->second) config.hostname = *hostname->second;
}

// Only the client can grant access to the host's network, never the Dockerfile or a base image's ONBUILD.
static Result<std::string> resolve_network_mode(const Instruction& instruction, const BuildRequest& request) {
  const std::string network = instruction.flag("network");
  if (network.empty() || network == "default") return request.network;
  if (network != "none" && network != "host")
    return fail(Code::kInvalid, "unsupported network mode " + network);
  if (network == "host" && !request.allow_host_network && request.network != "host")
    return fail(Code::kForbidden,
                "network.host is not allowed: to let RUN use the host's network, build with --allow "
                "network.host or --network host");
  return network;
}

Task<Result<>> StageBuilder::run_command(const Instruction& instruction) {
  if (image_id_.empty())
    co_return fail(
        Code::kInvalid,
        "RUN has nothing to run in: the stage is based on scratch and has no files; use another base image");
  if (!instruction.flag("security").empty() && instruction.flag("security") != "sandbox")
    co_return fail(Code::kUnsupported,
                   "RUN --security=" + instruction.flag("security") + " is not supported");
  ContainerConfig config;
  HostConfig host = build_.request_.host;
  CO_TRY(host.network_mode, resolve_network_mode(instruction, build_.request_));
  std::vector<std::string> argv =
      draft_.config.shell.empty() ? std::vector<std::string>{"/bin/sh", "-c"} : draft_.config.shell;
  if (instruction.exec_form)
    argv = instruction.args;
  else
    argv.push_back(shell_script(instruction));
  std::vector<std::string> build_args;  // part of the cache key
  for (const auto& [name, value] : args_) {
    if (value && (args_overriding_env_.contains(name) || !env_value(draft_.config.env, name)))
      build_args.push_back(name + "=" + *value);
  }
  config.env = build_args;
  add_implicit_environment(config);
  if (build_.client_) host.extra_hosts.push_back(config.hostname + ":127.0.0.1");
  const std::string command_line = join(argv, " ");
  const std::string created_by =
      (build_args.empty() ? ""
                          : "|" + std::to_string(build_args.size()) + " " + join(build_args, " ") + " ") +
      command_line;
  RunMounts mounts;
  std::string script_file;  // set if the command is a #! script
  const auto work = [&]() -> Task<Result<>> {
    CO_TRYV(co_await prepare_mounts(instruction, mounts));
    const bool is_script = instruction.heredocs.size() == 1 && argv.back().starts_with("#!") &&
                           trim(instruction.rest) == instruction.heredocs[0].token;
    if (is_script) {
      const std::string file = build_.new_path("script"),
                        target = "/dev/pipes/" + instruction.heredocs[0].name;
      CO_TRYV(write_file(file, argv.back(), 0755));
      if (::chmod(file.c_str(), 0755) != 0) co_return fail(sys_error(errno, "chmod", file));
      mounts.mounts.push_back(bind_mount(file, target, true));
      argv = {target};
      script_file = target;
    }
    const std::string key = deps_.layers.sha256(created_by + mounts.cache_key + " " + host.network_mode);
    CO_TRY(const bool hit, co_await try_cache(created_by, key));
    if (hit) co_return Result<>{};
    config.env.insert(config.env.end(), mounts.environment.begin(), mounts.environment.end());
    config.image = image_id_;
    config.cmd = argv;
    config.entrypoint = std::vector<std::string>{""};
    config.healthcheck = HealthConfig{.test = {"NONE"}};
    host.mounts = mounts.mounts;
    host.log_config.type = "none";
    CO_TRY(const int exit_code, co_await run_container(created_by, key, std::move(config), std::move(host),
                                                       std::move(mounts.secret_environment)));
    if (exit_code == 0) co_return Result<>{};
    exit_code_ = exit_code;
    command_ = script_file.empty() ? command_line : script_file;
    co_return fail(Code::kInternal, "The command '" + command_line +
                                        "' returned a non-zero code: " + std::to_string(exit_code));
  };
  auto result = co_await work();
  co_await release_mounts(mounts);
  co_return result;
}

Task<Result<int>> StageBuilder::run_container(const std::string& created_by, const std::string& key,
                                              ContainerConfig config, HostConfig host,
                                              std::vector<std::string> secret_env) {
  CO_TRY(const CreateResult created, co_await deps_.containers.create("", std::move(config), std::move(host),
                                                                      {}, Containers::Creator::kBuild));
  CO_TRY(const LivePtr container, deps_.containers.find(created.id));
  container->secret_env = std::move(secret_env);
  container->init_layer = build_.client_ == nullptr;
  co_await reporter_.on_container_created(stage_index_, created.id);
  Scope scope;
  const auto forward_output = [&]() -> Task<void> {
    auto attached =
        co_await deps_.containers.attach(container, false, [this] { return build_.is_cancelled(); });
    if (!attached || !*attached) co_return;
    for (;;) {
      auto chunk = co_await (*attached)->read();
      if (!chunk || chunk->data.empty()) co_return;
      co_await reporter_.on_output(stage_index_, chunk->stream, std::move(chunk->data));
    }
  };
  const auto kill = [&]() -> Task<void> { (void)co_await deps_.containers.kill(container, "KILL"); };
  const auto work = [&]() -> Task<Result<int>> {
    CO_TRYV(co_await deps_.containers.start(container));
    const int callback_key = 0;
    build_.cancel_->on_cancel(&callback_key, [&] { scope.spawn(kill()); });
    auto exit_code = co_await deps_.containers.wait(container, "not-running", nullptr);
    build_.cancel_->remove_callback(&callback_key);
    if (build_.is_cancelled()) co_return fail(Code::kCancelled, "the build was cancelled");
    co_return exit_code;
  };
  std::vector<std::string> mount_targets = {"/proc",      "/sys",          "/dev",
                                            "/etc/hosts", "/etc/hostname", "/etc/resolv.conf"};
  for (const auto& mount : container->record.mounts) mount_targets.push_back(mount.destination);
  scope.spawn(forward_output());
  auto exit_code = co_await work();
  co_await scope.join();
  remove_mount_stubs(deps_.containers.rootfs(container->record) + "/diff", mount_targets);
  const auto write_layer = [&](Sink sink) {
    return deps_.containers.export_layer(container, Containers::PauseMode::kNo, std::move(sink),
                                         build_.epoch_);
  };
  Result<> committed;
  if (exit_code && *exit_code == 0) committed = co_await commit(created_by, key, write_layer);
  const BuildRequest& request = build_.request_;
  if (exit_code && (request.keep_containers || (request.keep_failed_containers && *exit_code != 0))) {
    (void)co_await deps_.containers.release_from_build(container);
  } else {
    if (auto removed = co_await deps_.containers.remove(container, true, true); !removed)
      log::warn("msg=\"failed to remove a build container\" container={} error=\"{}\"", created.id,
                removed.error().message);
    if (exit_code && *exit_code == 0) co_await reporter_.on_container_removed(stage_index_, created.id);
  }
  CO_TRYV(committed);
  co_return exit_code;
}

}  // namespace panal
