#include "sys/network/ruleset_watch.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>

#include "base/log.h"
#include "base/text.h"
#include "sys/netlink/namespaces.h"
#include "sys/process/find_program.h"
#include "sys/process/program_version.h"
#include "sys/process/spawn.h"

namespace panal {

// Bounds the CPU use if another program keeps interfering.
static constexpr Duration kRepairInterval = 200ms;
static constexpr Duration kRepairRetryDelay = 1s;
static constexpr Duration kNftTimeout = 60s;

Task<Result<>> run_nft(AsioLoop& loop, std::string ns_path, std::string ruleset) {
  const auto run = [&](const std::string& program) {
    return run_program(loop, {program, "-f", "-"}, ruleset, kNftTimeout, ns_path);
  };
  const std::string nft = required_program_path("nft");
  CO_TRY(auto output, co_await run(nft));
  // An old nft crashes when it reads a set that a newer one has created, even in another table.
  if (const std::string spare = find_bundled_program("nft"); output.status > 128 && !spare.empty()) {
    CO_TRY(output, co_await run(spare));
  }
  if (output.status == 0) co_return Result<>{};
  if (const int signal = output.status - 128; signal > 0)
    co_return fail(
        Code::kInternal,
        fmt::format("nft was terminated by signal {} ({}). A newer nft, such as one in a container on "
                    "the host's network, may have created rules that it cannot read; upgrade nftables",
                    signal, ::strsignal(signal)));
  const std::string too_old = co_await blocking(loop, [&nft] { return version_problem(nft); });
  co_return fail(Code::kInternal, too_old.empty() ? "nft: " + std::string(trim(output.err)) : too_old);
}

Task<Result<std::shared_ptr<RulesetWatch>>> RulesetWatch::start(AsioLoop& loop, Scope& scope,
                                                                AsyncMutex& mutex, Options options) {
  auto subscribe = [ns_path = options.ns_path]() -> Result<Fd> {
    TRY(auto ns, NamespaceGuard::enter(ns_path));
    return nft::subscribe_to_changes();
  };
  CO_TRY(Fd socket, co_await blocking(loop, subscribe));
  auto watch = std::make_shared<RulesetWatch>(loop, mutex, std::move(socket), std::move(options));
  scope.spawn(run(watch));
  co_return watch;
}

// Keeps the watch alive until its loop has noticed close().
Task<void> RulesetWatch::run(std::shared_ptr<RulesetWatch> self) { co_await self->watch_loop(); }

Task<Result<>> RulesetWatch::load(std::string ruleset) {
  ++pending_loads_;
  auto loaded = co_await run_nft(loop_, options_.ns_path, std::move(ruleset));
  --pending_loads_;
  if (!socket_.is_closed()) read_changes();  // Discards the notifications of this load.
  co_return loaded;
}

// Reads all pending notifications, and calls on_other_change if another program's rules have changed.
nft::RulesetChanges RulesetWatch::read_changes() {
  const nft::RulesetChanges changes = nft::read_changes(socket_.get(), options_.tables);
  if (changes.other_chains_changed && options_.on_other_change) options_.on_other_change();
  return changes;
}

void RulesetWatch::log_repair(const Result<>& repaired) {
  const std::string where = options_.ns_path.empty() ? "host" : options_.ns_path;
  if (!repaired) {
    log::error("failed to restore firewall rules that another program changed",
               {{"namespace", where}, {"error", repaired.error().message}});
  } else if (loop_.now() >= next_log_at_) {
    log::warn("restored firewall rules that another program changed", {{"namespace", where}});
    next_log_at_ = loop_.now() + 10s;
  }
}

// Also returns true if the namespace cannot be entered, in which case there is nothing to repair.
Task<bool> RulesetWatch::tables_exist() {
  auto check = [ns_path = options_.ns_path, tables = options_.tables] {
    const auto ns = NamespaceGuard::enter(ns_path);
    return !ns || std::ranges::all_of(tables, nft::table_exists);
  };
  co_return co_await blocking(loop_, check);
}

// Runs until close().
Task<void> RulesetWatch::watch_loop() {
  while (co_await socket_.readable() != AsyncFd::Ready::kClosed) {
    const nft::RulesetChanges changes = read_changes();
    // While load() runs, the notifications come from this daemon's own nft process.
    if ((changes.own_tables_changed || changes.overflowed) && pending_loads_ == 0)
      co_await repair_until_intact();
    co_await loop_.sleep(kRepairInterval);
  }
}

Task<void> RulesetWatch::repair_until_intact() {
  for (;;) {
    auto lock = co_await mutex_.lock(loop_);
    if (socket_.is_closed()) co_return;
    const Result<> repaired = co_await options_.repair();
    log_repair(repaired);
    // An overflow here is caused by the reload itself. Treating it as damage would reload forever.
    const bool was_changed_again = read_changes().own_tables_changed;
    // A table that was deleted during the reload went unnoticed, because load() discards its notifications.
    if (repaired && !was_changed_again && co_await tables_exist()) co_return;
    lock.release();
    co_await loop_.sleep(repaired ? kRepairInterval : kRepairRetryDelay);
  }
}

}  // namespace panal
