// Owns the container in which keepalived runs, and its files. Like the proxy's, it has no image and outlives
// the daemon. It shares the host's network namespace. The caller serializes start() and remove().
#pragma once
#include "engine/containers/containers.h"
#include "io/address_host.h"

namespace panal {

class KeepalivedContainer {
 public:
  // `dir` must not survive a reboot.
  KeepalivedContainer(Containers& containers, AddressHost& host, std::string dir)
      : containers_(containers), host_(host), dir_(std::move(dir)) {}

  // Finds the container of an earlier daemon.
  void adopt();
  // Returns whether remove() has anything to do.
  bool exists() const { return live_ || has_files_; }
  bool is_running() const { return live_ && !live_->removed && live_->record.state.phase == Phase::kRunning; }
  const std::string& config() const { return config_; }
  int priority() const { return priority_; }
  // Returns whether the container is from release 0.16.1 or earlier, in which only a keepalived before 2.2.8
  // follows the priority.
  bool is_outdated() const;

  Task<Result<>> start(std::string config, int priority);
  Result<> set_priority(int priority);
  Result<> send_heartbeat();
  // Hands the address over if the host has it. Nothing remains afterwards, even if keepalived was killed.
  Task<Result<>> remove(Loop& loop);
  // Returns the exit code as a sentence.
  std::string describe_exit() const;

 private:
  HostFiles& files() { return containers_.host_files(); }
  Result<> write_config_file(const std::string& name, std::string_view content);
  Result<> write_files(const std::string& config, int priority);
  HostConfig host_config(const std::string& program);

  Containers& containers_;
  AddressHost& host_;
  const std::string dir_;
  LivePtr live_;
  bool has_files_ = false;
  std::string config_;
  int priority_ = 0;
};

}  // namespace panal
