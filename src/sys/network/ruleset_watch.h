// Watches Panal's nftables tables in one namespace, and has them restored when another program changes or
// flushes them. It retries a failed repair until it succeeds or the watch is closed.
#pragma once
#include "io/async_mutex.h"
#include "sys/loop/async_fd.h"
#include "sys/nft/ruleset_inspection.h"

namespace panal {

// Loads a ruleset with the nft program. An empty `ns_path` means the host's namespace.
Task<Result<>> run_nft(AsioLoop& loop, std::string ns_path, std::string ruleset);

class RulesetWatch {
 public:
  struct Options {
    std::string ns_path;  // Empty for the host's namespace.
    std::set<nft::TableName> tables;
    std::function<Task<Result<>>()> repair;  // Runs with the mutex held.
    std::function<void()> on_other_change;   // Optional. Another program has changed its own rules.
  };
  // The watch runs in `scope` until it is closed. `mutex` guards the tables.
  static Task<Result<std::shared_ptr<RulesetWatch>>> start(AsioLoop& loop, Scope& scope, AsyncMutex& mutex,
                                                           Options options);
  RulesetWatch(AsioLoop& loop, AsyncMutex& mutex, Fd socket, Options options)
      : loop_(loop), mutex_(mutex), socket_(loop, std::move(socket)), options_(std::move(options)) {}

  // Like run_nft(), but the resulting notifications do not trigger a repair. Neither do those that another
  // program causes during the load.
  Task<Result<>> load(std::string ruleset);
  bool has_table(const nft::TableName& table) const { return options_.tables.contains(table); }
  void add_table(const nft::TableName& table) { options_.tables.insert(table); }
  void remove_table(const nft::TableName& table) { options_.tables.erase(table); }
  void close() { socket_.close(); }

 private:
  static Task<void> run(std::shared_ptr<RulesetWatch> self);
  Task<void> watch_loop();
  Task<void> repair_until_intact();
  nft::RulesetChanges read_changes();
  void log_repair(const Result<>& repaired);
  Task<bool> tables_exist();

  AsioLoop& loop_;
  AsyncMutex& mutex_;
  AsyncFd socket_;
  Options options_;
  int pending_loads_ = 0;
  MonoTime next_log_at_{};  // Limits the log rate if another program keeps interfering.
};

}  // namespace panal
