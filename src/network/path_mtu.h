// Finds the largest packet that reaches each node. It searches with padded probes and needs no ICMP errors,
// which many paths drop. The caller sends the probes in the rounds of NeighborMonitor. This code does no I/O.
#pragma once
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/time.h"

namespace panal {

// Every IPv4 host accepts packets of this size (RFC 791), so no search goes below it.
constexpr int kMinPathMtu = 576;
// The largest jumbo frames. No search goes above it.
constexpr int kMaxPathMtu = 9216;

// One binary search. It tries its ceiling first, because most paths carry that.
class MtuSearch {
 public:
  explicit MtuSearch(int ceiling) : ceiling_(ceiling), candidate_(ceiling) {}

  // Returns the size to probe in this round.
  int candidate() const { return candidate_; }
  void on_response(int size);
  // Records a round in which only a small probe was answered. `latency_rounds` more are allowed on a slow
  // link.
  void on_loss(int latency_rounds);
  bool is_done() const { return candidate_ == 0; }
  // Returns the largest size that has arrived, or 0.
  int result() const { return confirmed_; }

 private:
  void choose_candidate();

  int ceiling_;  // Larger packets do not arrive.
  int candidate_;
  int confirmed_ = 0;
  int lost_rounds_ = 0;  // With the current candidate.
  bool is_first_candidate_ = true;
};

class PathMtuMonitor {
 public:
  static constexpr Duration kSearchInterval = 10min;
  // A path with traffic is checked this often with its known MTU, so that transfers do not hang until the
  // next search.
  static constexpr Duration kCheckInterval = 2s;

  enum class Traffic { kIdle, kActive };
  struct Probe {
    std::string node;
    int size = 0;
  };
  // Returns the latency of a node in rounds if it responded to a small probe in the last round.
  using Responsiveness = std::function<std::optional<int>(const std::string& node)>;

  // Sets the MTU of this node's device, which limits all paths. A change makes all searches due.
  void set_device_mtu(int mtu);
  // Makes the node's search due, and abandons a running one. The last result stays until the next.
  void on_path_changed(const std::string& node);
  void remove_if(const std::function<bool(const std::string& node)>& is_removed);
  // Starts a search or a check if one is due.
  void refresh(const std::string& node, Traffic traffic, MonoTime now);

  // Records that a probe of this size has arrived.
  void on_response(const std::string& node, int size);
  // Records the node's own view of the path. It may accept less than what arrives.
  void on_announcement(const std::string& node, int mtu);
  // Advances all running searches by one round, and returns the padded probes to send. A size that was just
  // lost is listed several times.
  std::vector<Probe> next_round(const Responsiveness& responsiveness);

  // The nodes with a running search. The caller also sends them a small probe in every round.
  const std::set<std::string>& searching() const { return searching_; }
  // Returns the smaller of both nodes' results, or 0 until this node has one.
  int mtu(const std::string& node) const;
  // Returns what to announce to the node. It never depends on the node's announcement, so a path can grow.
  // It is 0 until the first search has finished, so that the node keeps what an earlier daemon announced.
  int announcement(const std::string& node) const;
  // The MTUs of the paths that carry less than the device.
  const std::map<std::string, int>& limits() const { return limits_; }

 private:
  struct Path {
    int measured = 0, announced = 0;  // 0 if unknown.
    std::optional<MtuSearch> search;
    bool was_searched = false;
    int probed_size = 0;  // In the last round.
    MonoTime search_due_at{}, check_due_at{};
  };
  void update_limit(const std::string& node, const Path& path);

  int device_mtu_ = 1500;
  std::map<std::string, Path> paths_;
  std::set<std::string> searching_;
  std::map<std::string, int> limits_;
};

}  // namespace panal
