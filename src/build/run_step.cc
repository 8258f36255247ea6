// RUN: a container of the image so far; what it changed becomes the next one.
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

struct StageRun::RunMounts {
  std::vector<Mount> mounts;
  std::string key;                  // what of them decides what the command does
  std::vector<std::string> caches;  // to give back
  std::vector<std::string> binds;   // to unmount
  std::vector<std::string> roots;   // to unmount after them
  std::vector<std::string> memory;  // file systems in memory
  std::vector<std::unique_ptr<LocalListener>> agents;
  std::vector<std::string> environment;  // for what is mounted
  std::vector<std::string> secret_environment;
};

static Mount bind_mount(const std::string& source, const std::string& target, bool read_only) {
  Mount m;
  m.type = "bind", m.source = source, m.target = target, m.read_only = read_only;
  return m;
}

static std::string target_of(const std::string& target, const std::string& working_dir) {
  return "/" + clean_path(target.starts_with('/') ? target : working_dir + "/" + target);
}

Task<Result<>> StageRun::prepare_bind(const RunMount& wish, RunMounts& mounts) {
  CO_TRY(const auto given, co_await build_.named(wish.from));
  const bool folder = wish.from.empty() || (given && given->image_id.empty());
  if (wish.from.empty()) CO_TRYV(co_await build_.need_context());
  std::string root = wish.from.empty() ? build_.context_.root : folder ? given->folder.root : "";
  const std::string source = wish.source.empty() ? "/" : wish.source;
  const auto digest_of_source = [&](bool stage) {
    CopyWish what;
    what.trees.push_back({root, {}, stage});
    what.sources.push_back({0, source, false});
    what.destination = "/";
    return parts_.files.digest(std::move(what));
  };
  if (!folder) {
    CO_TRY(const std::string id, co_await source_of(wish.from));
    CO_TRY(const std::string dir, co_await build_.mount_image(id, Layers::Ids::kMapped));
    mounts.roots.push_back(dir);
    root = dir + "/merged";
    if (source == "/") {
      mounts.key += " bind:" + id;
    } else {  // what else is in the image is no difference
      CO_TRY(const CopyDigest digest, co_await digest_of_source(true));
      mounts.key += " bind:" + digest.digest;
    }
  } else {
    CO_TRY(const CopyDigest digest, co_await digest_of_source(false));
    mounts.key += " bind:" + digest.digest;
    if (!wish.read_only) {  // what is written is dropped
      const std::string dir = build_.new_path("root");
      CO_TRYV(make_dirs(dir, 0700));
      CO_TRYV(co_await parts_.layers.mount_over(dir, root));
      mounts.roots.push_back(dir);
      root = dir + "/merged";
    } else {
      root = parts_.layers.mapped(root);
    }
  }
  const std::string at = build_.new_path("bind");
  CO_TRYV(parts_.layers.bind_in_root(root, source, at));
  mounts.binds.push_back(at);
  mounts.mounts.push_back(bind_mount(at, target_of(wish.target, draft_.config.working_dir), wish.read_only));
  co_return Result<>{};
}

Task<Result<>> StageRun::prepare_cache(const RunMount& wish, RunMounts& mounts) {
  const std::string target = (wish.target.starts_with('/') ? "/" : "") + clean_path(wish.target);
  std::string id = wish.id.empty() ? target : wish.id;
  if (const std::string space = build_.argument("BUILDKIT_CACHE_MOUNT_NS"); !space.empty())
    id = space + "/" + id;
  const std::string key = parts_.layers.sha256(id).substr(7, 32);
  CO_TRY(const CacheFolder folder, co_await build_.caches_.take(key, wish.sharing, build_.halt_));
  mounts.caches.push_back(folder.name);
  const auto owned = [&wish](const std::string& path) -> Result<> {
    if (::chown(path.c_str(), wish.uid, wish.gid) != 0 ||
        ::chmod(path.c_str(), wish.mode.value_or(0755)) != 0)
      return fail(sys_error(errno, "chown", path));
    return {};
  };
  const bool empty = list_dir(folder.path).empty();
  if (empty && wish.from.empty()) CO_TRYV(owned(folder.path));
  if (empty && !wish.from.empty()) {
    CO_TRY(const std::string image, co_await source_of(wish.from));
    CO_TRY(const std::string dir, co_await build_.mount_image(image));
    mounts.roots.push_back(dir);
    const std::string fresh = build_.new_path("cache");  // takes the folder's place when it is whole
    CO_TRYV(make_dirs(fresh, 0755));
    CO_TRYV(co_await parts_.layers.copy_up(dir + "/merged", wish.source.empty() ? "/" : wish.source, fresh));
    CO_TRYV(owned(fresh));
    if (::rename(fresh.c_str(), folder.path.c_str()) != 0 && errno != ENOTEMPTY)  // by another build
      co_return fail(sys_error(errno, "rename", folder.path));
  }
  std::string source = folder.path;
  const bool inside = wish.from.empty() && !wish.source.empty();  // a folder of the cache
  if (inside || parts_.layers.mapped(source) != source) {
    source = build_.new_path("bind");
    CO_TRYV(
        parts_.layers.bind_in_root(parts_.layers.mapped(folder.path), inside ? wish.source : "/", source));
    mounts.binds.push_back(source);
  }
  mounts.mounts.push_back(
      bind_mount(source, target_of(wish.target, draft_.config.working_dir), wish.read_only));
  co_return Result<>{};
}

// `dir` is a file system in memory, whose owner is the container's root, as the host sees it.
static Result<> give(const std::string& file, const std::string& dir, const RunMount& wish, uint32_t mode) {
  struct stat root{};
  if (::stat(dir.c_str(), &root) != 0) return fail(sys_error(errno, "stat", dir));
  if (wish.uid > INT32_MAX || wish.gid > INT32_MAX)  // The sums below would wrap around to root.
    return fail(Code::kInvalid, "uids and gids must be in range 0-2147483647");
  if (::chown(file.c_str(), root.st_uid + wish.uid, root.st_gid + wish.gid) != 0 ||
      ::chmod(file.c_str(), wish.mode.value_or(mode)) != 0)
    return fail(sys_error(errno, "chown", file));
  return {};
}

Task<Result<>> StageRun::prepare_agent(const RunMount& wish, RunMounts& mounts) {
  const std::string dir = build_.new_path("agent"), file = dir + "/agent";
  CO_TRYV(parts_.layers.mount_shm(dir, 64 << 10, Layers::Ids::kMapped));
  mounts.memory.push_back(dir);
  const std::string id = wish.id.empty() ? "default" : wish.id;
  CO_TRY(auto listener, co_await build_.client_->agent(id, file));
  if (!listener && wish.required)
    co_return fail(Code::kInvalid, "no SSH key \"" + id + "\" forwarded from the client");
  if (!listener) co_return Result<>{};
  const std::string target = wish.target.empty()
                                 ? "/run/buildkit/ssh_agent." + std::to_string(mounts.agents.size())
                                 : target_of(wish.target, draft_.config.working_dir);
  mounts.agents.push_back(std::move(listener));
  if (mounts.agents.size() == 1) mounts.environment.push_back("SSH_AUTH_SOCK=" + target);
  mounts.mounts.push_back(bind_mount(file, target, false));
  co_return give(file, dir, wish, 0600);
}

// It lies in memory while the command runs, and is no part of the step's key.
Task<Result<>> StageRun::prepare_secret(const RunMount& wish, RunMounts& mounts) {
  const std::string id = secret_id(wish);
  if (id.empty()) co_return fail(Code::kInvalid, "one of source, target required");
  CO_TRY(const auto data, co_await build_.client_->secret(id));
  if (!data && wish.required) co_return fail(Code::kNotFound, "secret " + id + ": not found");
  if (!data) co_return Result<>{};
  if (!wish.env.empty()) {
    if (data->contains('\0'))
      co_return fail(Code::kInvalid, "secret " + id +
                                         " contains a NUL byte, so it cannot be the value of the variable " +
                                         wish.env + "; mount it as a file");
    mounts.secret_environment.push_back(wish.env + "=" + *data);
    if (wish.target.empty()) co_return Result<>{};
  }
  const std::string dir = build_.new_path("secret");
  CO_TRYV(make_dirs(dir, 0700));
  CO_TRYV(
      parts_.layers.mount_shm(dir, static_cast<int64_t>(data->size()) + (64 << 10), Layers::Ids::kMapped));
  mounts.memory.push_back(dir);
  const std::string file = dir + "/secret";
  CO_TRYV(write_file(file, *data));
  CO_TRYV(give(file, dir, wish, 0400));
  const std::string target = wish.target.empty() ? "/run/secrets/" + id.substr(id.rfind('/') + 1)
                                                 : target_of(wish.target, draft_.config.working_dir);
  mounts.mounts.push_back(bind_mount(file, target, true));
  co_return Result<>{};
}

Task<Result<>> StageRun::prepare_mounts(const Instruction& in, RunMounts& mounts) {
  for (const auto& [flag, value] : in.flags) {
    if (flag != "mount") continue;
    const auto expand = [this](const std::string& word) {
      return expand_word(word, build_.file_.escape, variables());
    };
    CO_TRY(const std::string text, expand(value));
    CO_TRY(const RunMount wish, parse_run_mount(value, expand));
    const bool has_default_target = wish.type == RunMount::Type::kSecret || wish.type == RunMount::Type::kSsh;
    if (!has_default_target && target_of(wish.target, draft_.config.working_dir) == "/")
      co_return fail(Code::kInvalid, "invalid mount target \"/\"");
    mounts.key += " " + text;  // where it is mounted is a difference, too
    switch (wish.type) {
      case RunMount::Type::kBind:
        CO_TRYV(co_await prepare_bind(wish, mounts));
        break;
      case RunMount::Type::kCache:
        CO_TRYV(co_await prepare_cache(wish, mounts));
        break;
      case RunMount::Type::kTmpfs: {
        Mount m;
        m.type = "tmpfs", m.target = target_of(wish.target, draft_.config.working_dir),
        m.tmpfs_size_bytes = wish.size_bytes, m.tmpfs_mode = static_cast<int>(wish.mode.value_or(01777));
        m.tmpfs_options = {{"exec"}};  // installers run what they unpack into /tmp
        mounts.mounts.push_back(std::move(m));
        break;
      }
      case RunMount::Type::kSecret:
        if (build_.client_) {
          CO_TRYV(co_await prepare_secret(wish, mounts));
          break;
        }
        [[fallthrough]];  // the classic API has no way to hand them over
      case RunMount::Type::kSsh:
        if (build_.client_) {
          CO_TRYV(co_await prepare_agent(wish, mounts));
          break;
        }
        if (wish.required)
          co_return fail(Code::kUnsupported,
                         wish.type == RunMount::Type::kSsh
                             ? "no SSH key \"" + (wish.id.empty() ? "default" : wish.id) +
                                   "\" forwarded from the client: the classic builder does not support SSH "
                                   "mounts; use BuildKit"
                             : "secret " + (wish.id.empty() ? wish.target : wish.id) +
                                   ": not found: the classic builder does not support secrets; use BuildKit");
        break;
    }
  }
  co_return Result<>{};
}

Task<void> StageRun::end_mounts(RunMounts& mounts) {
  for (const auto& name : mounts.caches) build_.caches_.give(name);
  for (const auto& bind : mounts.binds) (void)parts_.layers.unmount(bind);
  for (const auto& agent : mounts.agents) co_await agent->end();
  for (const auto& dir : mounts.memory) parts_.layers.unmount_shm(dir);
  for (const auto& root : mounts.roots) (void)co_await parts_.layers.remove_rootfs(root);
}

// What the shell form hands to the shell: with here-documents also their contents, for the shell to read.
static std::string script_of(const Instruction& in) {
  if (in.heredocs.empty()) return in.rest;
  if (in.heredocs.size() == 1 && trim(in.rest) == in.heredocs[0].word) return in.heredocs[0].content;
  std::string out = in.rest + "\n";
  for (const auto& doc : in.heredocs) out += doc.content + doc.name + "\n";
  return out;
}

// Programs look for one or the other; BuildKit hands over both.
static std::vector<std::string> proxy_spellings(const std::string& name, bool both) {
  if (!both) return {name};
  std::string capitals = name;
  for (char& c : capitals)
    if (c >= 'a' && c <= 'z') c = static_cast<char>(c - 'a' + 'A');
  return {lower(name), capitals};
}

// What no ARG names and no cache looks at.
void StageRun::add_surroundings(ContainerConfig& config) const {
  const bool kit = build_.client_ != nullptr;
  const auto& args = build_.request_.args;
  for (const auto& [name, value] : args)
    if (value && is_proxy_arg(name) && !args_.contains(name))
      for (const auto& spelled : proxy_spellings(name, kit)) config.env.push_back(spelled + "=" + *value);
  if (!kit) return;
  const auto given = args.find("BUILDKIT_SANDBOX_HOSTNAME");
  config.hostname = "buildkitsandbox";  // the same everywhere, since commands may keep it
  if (given != args.end() && given->second) config.hostname = *given->second;
}

// Only the client can grant access to the host's network, never the Dockerfile or a base image's ONBUILD.
static Result<std::string> network_mode_of(const Instruction& in, const BuildRequest& request) {
  const std::string network = in.flag("network");
  if (network.empty() || network == "default") return request.network;
  if (network != "none" && network != "host")
    return fail(Code::kInvalid, "unsupported network mode " + network);
  if (network == "host" && !request.allow_host_network && request.network != "host")
    return fail(Code::kForbidden,
                "network.host is not allowed: to let RUN use the host's network, build with --allow "
                "network.host or --network host");
  return network;
}

Task<Result<>> StageRun::run_command(const Instruction& in) {
  if (image_id_.empty())
    co_return fail(
        Code::kInvalid,
        "RUN has nothing to run in: the stage is based on scratch and has no files; use another base image");
  if (!in.flag("security").empty() && in.flag("security") != "sandbox")
    co_return fail(Code::kUnsupported, "RUN --security=" + in.flag("security") + " is not supported");
  ContainerConfig config;
  HostConfig host = build_.request_.host;
  CO_TRY(host.network_mode, network_mode_of(in, build_.request_));
  std::vector<std::string> words =
      draft_.config.shell.empty() ? std::vector<std::string>{"/bin/sh", "-c"} : draft_.config.shell;
  if (in.exec_form)
    words = in.args;
  else
    words.push_back(script_of(in));
  std::vector<std::string> given;  // build arguments that count
  for (const auto& [name, value] : args_) {
    if (value && (late_args_.contains(name) || !env_value(draft_.config.env, name)))
      given.push_back(name + "=" + *value);
  }
  config.env = given;
  add_surroundings(config);
  if (build_.client_) host.extra_hosts.push_back(config.hostname + ":127.0.0.1");
  const std::string shown = join(words, " ");
  const std::string created_by =
      (given.empty() ? "" : "|" + std::to_string(given.size()) + " " + join(given, " ") + " ") + shown;
  RunMounts mounts;
  std::string script_file;  // which the command is, when it is one
  const auto work = [&]() -> Task<Result<>> {
    CO_TRYV(co_await prepare_mounts(in, mounts));
    const bool script =
        in.heredocs.size() == 1 && words.back().starts_with("#!") && trim(in.rest) == in.heredocs[0].word;
    if (script) {
      const std::string file = build_.new_path("script"), target = "/dev/pipes/" + in.heredocs[0].name;
      CO_TRYV(write_file(file, words.back(), 0755));
      if (::chmod(file.c_str(), 0755) != 0) co_return fail(sys_error(errno, "chmod", file));
      mounts.mounts.push_back(bind_mount(file, target, true));
      words = {target};
      script_file = target;
    }
    const std::string key = parts_.layers.sha256(created_by + mounts.key + " " + host.network_mode);
    CO_TRY(const bool hit, co_await cached(created_by, key));
    if (hit) co_return Result<>{};
    config.env.insert(config.env.end(), mounts.environment.begin(), mounts.environment.end());
    config.image = image_id_, config.cmd = words, config.entrypoint = std::vector<std::string>{""},
    config.healthcheck = HealthConfig{.test = {"NONE"}};
    host.mounts = mounts.mounts, host.log_config.type = "none";
    CO_TRY(const int code, co_await run_container(created_by, key, std::move(config), std::move(host),
                                                  std::move(mounts.secret_environment)));
    if (code == 0) co_return Result<>{};
    exit_code_ = code;
    command_ = script_file.empty() ? shown : script_file;
    co_return fail(Code::kInternal,
                   "The command '" + shown + "' returned a non-zero code: " + std::to_string(code));
  };
  auto done = co_await work();
  co_await end_mounts(mounts);
  co_return done;
}

Task<Result<int>> StageRun::run_container(const std::string& created_by, const std::string& key,
                                          ContainerConfig config, HostConfig host,
                                          std::vector<std::string> secret_env) {
  CO_TRY(const CreateResult made, co_await parts_.containers.create("", std::move(config), std::move(host),
                                                                    {}, Containers::MadeFor::kBuild));
  CO_TRY(const LivePtr live, parts_.containers.find(made.id));
  live->secret_env = std::move(secret_env);
  live->init_layer = build_.client_ == nullptr;
  co_await report_.container(at_, made.id);
  Scope scope;
  const auto pump = [&]() -> Task<void> {
    auto attached = co_await parts_.containers.attach(live, false, [this] { return build_.halted(); });
    if (!attached || !*attached) co_return;
    for (;;) {
      auto piece = co_await (*attached)->read();
      if (!piece || piece->data.empty()) co_return;
      co_await report_.output(at_, piece->stream, std::move(piece->data));
    }
  };
  const auto kill = [&]() -> Task<void> { (void)co_await parts_.containers.kill(live, "KILL"); };
  const auto work = [&]() -> Task<Result<int>> {
    CO_TRYV(co_await parts_.containers.start(live));
    const int halting = 0;
    build_.halt_->on_halt(&halting, [&] { scope.spawn(kill()); });
    auto code = co_await parts_.containers.wait(live, "not-running", nullptr);
    build_.halt_->forget(&halting);
    if (build_.halted()) co_return fail(Code::kCancelled, "the build was cancelled");
    co_return code;
  };
  std::vector<std::string> mounted = {"/proc",      "/sys",          "/dev",
                                      "/etc/hosts", "/etc/hostname", "/etc/resolv.conf"};
  for (const auto& m : live->c.mounts) mounted.push_back(m.destination);
  scope.spawn(pump());
  auto code = co_await work();
  co_await scope.join();
  remove_mount_stubs(parts_.containers.rootfs(live->c) + "/diff", mounted);
  const auto pack = [&](Sink sink) {
    return parts_.containers.changed_layer(live, Containers::StandStill::kNo, std::move(sink), build_.epoch_);
  };
  Result<> committed;
  if (code && *code == 0) committed = co_await commit(created_by, key, pack);
  const BuildRequest& request = build_.request_;
  if (code && (request.keep_containers || (request.keep_failed_containers && *code != 0))) {
    (void)co_await parts_.containers.leave_to_user(live);
  } else {
    if (auto gone = co_await parts_.containers.remove(live, true, true); !gone)
      log::warn("msg=\"failed to remove a build container\" container={} error=\"{}\"", made.id,
                gone.error().message);
    if (code && *code == 0) co_await report_.removed(at_, made.id);
  }
  CO_TRYV(committed);
  co_return code;
}

}  // namespace panal
