#include "engine/containers/conmon_pool.h"

#include "container/runtimes.h"

namespace panal {

Result<ConmonKind> ConmonPool::kind_of(const Container& c) const {
  ConmonKind out{.tty = c.config.tty,
                 .open_stdin = c.config.open_stdin,
                 .stdin_once = c.config.stdin_once,
                 .mapped_users = host_.uses_user_namespace(c)};
  const LogPlan plan = make_log_plan(c.host.log_config).value_or(LogPlan{});
  if (plan.stored) out.log_limits = plan.limits;
  TRY(out.program, find_runtime(c.host.runtime, *host_.settings.runtimes));
  return out;
}

Result<std::unique_ptr<Conmon>> ConmonPool::launch(const std::string& id, const ConmonKind& kind) {
  ConmonOptions start;
  start.id = id;
  start.bundle = host_.paths.dir(id);
  start.tty = kind.tty;
  start.open_stdin = kind.open_stdin;
  start.stdin_once = kind.stdin_once;
  start.has_user_namespace = kind.mapped_users;
  start.program = kind.program;
  if (kind.log_limits) {
    start.log_path = raw_log_path(host_.paths.dir(id));
    start.log_max_bytes = kind.log_limits->max_size_bytes;
    TRYV(prepare_log(start.log_path, *kind.log_limits));
  }
  return host_.runtime.start_conmon(std::move(start));
}

std::string ConmonPool::new_container_id(const ConmonKind& kind) {
  if (!spare_ || spare_->kind != kind) return host_.entropy.hex_id();
  const std::string id = std::exchange(spare_, std::nullopt)->id;
  // The spare now belongs to the new container, and on_container_created() sets its next timeout.
  host_.loop.cancel(idle_.at(id).expiry);
  return id;
}

void ConmonPool::on_container_created(const std::string& id, const ConmonKind& kind) {
  if (stopping_) return;
  // A container that has taken over the spare already has an idle conmon.
  auto it = idle_.find(id);
  if (it == idle_.end()) {
    if (idle_.size() >= kMaxIdle) return;
    auto conmon = launch(id, kind);
    if (!conmon) return;
    it = idle_.emplace(id, IdleConmon{std::move(*conmon), {}}).first;
  }
  it->second.expiry = host_.loop.call_after(kCreatedIdleTimeout, [this, id] { idle_.erase(id); });
}

Result<std::unique_ptr<Conmon>> ConmonPool::acquire(const std::string& id, const ConmonKind& kind) {
  const auto it = idle_.find(id);
  if (it == idle_.end()) return launch(id, kind);
  auto conmon = std::move(it->second.conmon);
  release(id);
  if (conmon->is_waiting()) return conmon;
  conmon.reset();  // The idle conmon was killed, so a new one replaces it.
  return launch(id, kind);
}

void ConmonPool::release(const std::string& id) {
  const auto it = idle_.find(id);
  if (it == idle_.end()) return;
  host_.loop.cancel(it->second.expiry);
  idle_.erase(it);
}

void ConmonPool::remove_dir(const std::string& path) {
  (void)host_.files.remove_tree(path);  // the next daemon removes what remains
}

void ConmonPool::on_container_started(const ConmonKind& kind) {
  if (stopping_ || kind.program) return;  // custom runtimes are not started in advance
  if (spare_timer_) host_.loop.cancel(*spare_timer_);
  // Each start resets the timer, so a burst of starts launches only one spare.
  spare_timer_ = host_.loop.call_after(kSpareDelay, [this, kind] {
    spare_timer_.reset();
    launch_spare(kind);
  });
}

// Replaces the spare with one under a new random container ID. A failure is ignored, because a container can
// launch its own conmon.
void ConmonPool::launch_spare(const ConmonKind& kind) {
  drop_spare();
  if (idle_.size() >= kMaxIdle) return;
  const std::string id = host_.entropy.hex_id();
  if (!host_.files.make_dirs(host_.paths.dir(id), 0710)) return;
  auto conmon = launch(id, kind);
  if (!conmon) {
    remove_dir(host_.paths.dir(id));
    return;
  }
  idle_[id] = {std::move(*conmon), host_.loop.call_after(kSpareIdleTimeout, [this] { drop_spare(); })};
  spare_ = {id, kind};
}

void ConmonPool::drop_spare() {
  if (!spare_) return;
  const std::string id = std::exchange(spare_, std::nullopt)->id;
  release(id);
  scope_.spawn(clean_up_spare(id));
}

Task<void> ConmonPool::clean_up_spare(std::string id) {
  co_await host_.runtime.wait_for_conmon_exit(id);
  remove_dir(host_.paths.dir(id));
}

std::string ConmonPool::new_exec_id(const std::string& container, bool tty, bool open_stdin, bool attach) {
  if (!spare_exec_ || spare_exec_->claimed) return host_.entropy.hex_id();
  const RuntimeExecOptions& spare = spare_exec_->start;
  if (spare.container_id != container || spare.tty != tty || spare.open_stdin != open_stdin ||
      spare.attach != attach)
    return host_.entropy.hex_id();
  spare_exec_->claimed = true;
  return spare.exec_id;
}

// Returns whether a conmon that was launched for `a` can run the exec `b`. Of the user, only whether it is
// root matters, because that decides how the streams are set up.
static bool is_compatible(const RuntimeExecOptions& a, const RuntimeExecOptions& b) {
  return a.exec_id == b.exec_id && a.tty == b.tty && a.open_stdin == b.open_stdin && a.attach == b.attach &&
         a.rows == b.rows && a.columns == b.columns && (a.uid == 0) == (b.uid == 0) &&
         a.root_uid == b.root_uid && a.root_gid == b.root_gid;
}

Task<Result<std::unique_ptr<Conmon>>> ConmonPool::acquire_for_exec(RuntimeExecOptions start) {
  // The exec took the spare's ID before its user was resolved, so the spare may not suit it after all.
  if (spare_exec_ && spare_exec_->start.exec_id == start.exec_id) {
    if (is_compatible(spare_exec_->start, start) && spare_exec_->conmon->is_waiting()) {
      host_.loop.cancel(spare_exec_->expiry);
      co_return std::move(std::exchange(spare_exec_, std::nullopt)->conmon);
    }
    drop_spare_exec();
  }
  // A dropped spare with this ID uses the same directory, so its cleanup must finish first.
  while (cleaning_up_.contains(start.exec_id)) co_await cleaned_up_.wait(host_.loop);
  co_return host_.runtime.start_exec_conmon(start);
}

void ConmonPool::on_exec_started(const RuntimeExecOptions& model) {
  if (stopping_) return;
  if (spare_exec_timer_) host_.loop.cancel(*spare_exec_timer_);
  spare_exec_container_ = model.container_id;
  spare_exec_timer_ = host_.loop.call_after(kSpareDelay, [this, model] {
    spare_exec_timer_.reset();
    launch_spare_exec(model);
  });
}

// Replaces the spare exec with a new one that has the options of `model` and a random ID.
void ConmonPool::launch_spare_exec(RuntimeExecOptions model) {
  drop_spare_exec();
  model.exec_id = host_.entropy.hex_id();
  model.dir = host_.paths.exec_dir(model.exec_id);
  auto conmon = host_.runtime.start_exec_conmon(model);
  if (!conmon) {
    remove_dir(model.dir);
    return;
  }
  const TimerId expiry = host_.loop.call_after(kSpareIdleTimeout, [this] { drop_spare_exec(); });
  spare_exec_.emplace(SpareExec{std::move(model), std::move(*conmon), expiry});
}

void ConmonPool::drop_spare_exec() {
  if (!spare_exec_) return;
  host_.loop.cancel(spare_exec_->expiry);
  const std::string id = std::exchange(spare_exec_, std::nullopt)->start.exec_id;
  cleaning_up_.insert(id);
  scope_.spawn(clean_up_exec(id));
}

Task<void> ConmonPool::clean_up_exec(std::string id) {
  co_await host_.runtime.wait_for_conmon_exit(id);
  remove_dir(host_.paths.exec_dir(id));
  cleaning_up_.erase(id);
  cleaned_up_.notify(host_.loop);
}

void ConmonPool::on_container_exited(const std::string& container) {
  if (spare_exec_ && spare_exec_->start.container_id == container) drop_spare_exec();
  if (spare_exec_timer_ && spare_exec_container_ == container)
    host_.loop.cancel(*std::exchange(spare_exec_timer_, std::nullopt));
}

void ConmonPool::shutdown() {
  stopping_ = true;
  for (auto* timer : {&spare_timer_, &spare_exec_timer_})
    if (*timer) host_.loop.cancel(*std::exchange(*timer, std::nullopt));
  drop_spare();
  drop_spare_exec();
  while (!idle_.empty()) release(idle_.begin()->first);
}

}  // namespace panal
