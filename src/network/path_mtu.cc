#include "network/path_mtu.h"

#include <algorithm>
#include <utility>

namespace panal {

// The rounds without a response after which a size counts as too large. The first size gets more, because
// mistaking random loss for a limit would start a search on a healthy path.
static constexpr int kLostRounds = 2, kLostRoundsOfFirstCandidate = 4;
static constexpr int kRetryProbes = 3;  // Per round, after a loss.
// A full queue can drop large packets and pass small ones, which looks like a narrow path. A check never
// raises the MTU, so a full search follows this soon whenever a limit has changed.
static constexpr Duration kConfirmationDelay = 30s;

// ---- MtuSearch

void MtuSearch::on_response(int size) {
  if (is_done() || size <= confirmed_) return;
  confirmed_ = size;
  // A late response also corrects the conclusion that its size was too large.
  ceiling_ = std::max(ceiling_, size);
  if (size >= candidate_) choose_candidate();
}

void MtuSearch::on_loss(int latency_rounds) {
  const int limit = is_first_candidate_ ? kLostRoundsOfFirstCandidate : kLostRounds;
  if (is_done() || ++lost_rounds_ < limit + latency_rounds) return;
  ceiling_ = candidate_ - 1;
  choose_candidate();
}

void MtuSearch::choose_candidate() {
  const int floor = std::max(confirmed_, kMinPathMtu - 1);
  // A candidate of 0 ends the search.
  candidate_ = floor < ceiling_ ? (floor + ceiling_ + 1) / 2 : 0;
  lost_rounds_ = 0;
  is_first_candidate_ = false;
}

// ---- PathMtuMonitor

void PathMtuMonitor::set_device_mtu(int mtu) {
  mtu = std::clamp(mtu, kMinPathMtu, kMaxPathMtu);
  if (std::exchange(device_mtu_, mtu) == mtu) return;
  for (auto& [node, path] : paths_) {
    on_path_changed(node);
    path.measured = std::min(path.measured, mtu);
    update_limit(node, path);
  }
}

void PathMtuMonitor::on_path_changed(const std::string& node) {
  const auto it = paths_.find(node);
  if (it == paths_.end()) return;
  it->second.search.reset();
  it->second.search_due_at = {};
  searching_.erase(node);
}

void PathMtuMonitor::remove_if(const std::function<bool(const std::string&)>& is_removed) {
  const auto has_removed_key = [&](const auto& entry) { return is_removed(entry.first); };
  std::erase_if(paths_, has_removed_key);
  std::erase_if(limits_, has_removed_key);
  std::erase_if(searching_, is_removed);
}

// A check is a search whose ceiling is the known MTU, so it usually ends after one probe.
void PathMtuMonitor::refresh(const std::string& node, Traffic traffic, MonoTime now) {
  Path& path = paths_[node];
  if (path.search) return;
  if (now >= path.search_due_at) {
    path.search.emplace(device_mtu_);
    path.search_due_at = now + kSearchInterval;
  } else if (traffic == Traffic::kActive && path.measured != 0 && now >= path.check_due_at) {
    path.search.emplace(path.measured);
  } else {
    return;
  }
  path.check_due_at = now + kCheckInterval;
  path.probed_size = 0;
  searching_.insert(node);
}

void PathMtuMonitor::on_response(const std::string& node, int size) {
  const auto it = paths_.find(node);
  if (it == paths_.end() || size > device_mtu_) return;
  if (auto& search = it->second.search) search->on_response(size);
}

void PathMtuMonitor::on_announcement(const std::string& node, int mtu) {
  // A node announces 0 until it has measured the path, and its last announcement then stays in effect.
  if (mtu < kMinPathMtu) return;
  Path& path = paths_[node];
  if (std::exchange(path.announced, mtu) != mtu) update_limit(node, path);
}

// A lost probe counts only if a small one was answered. Otherwise an outage would look like a narrow path.
std::vector<PathMtuMonitor::Probe> PathMtuMonitor::next_round(const Responsiveness& responsiveness) {
  std::vector<Probe> out;
  // The loop runs over a copy, because a finished search leaves `searching_`.
  for (const auto& node : std::set(searching_)) {
    Path& path = paths_.at(node);
    if (!path.search) continue;
    MtuSearch& search = *path.search;
    // A response would have changed the candidate, so the last round's probe is still unanswered.
    if (path.probed_size == search.candidate())
      if (const auto latency_rounds = responsiveness(node)) search.on_loss(*latency_rounds);

    if (search.is_done()) {
      const int previous = std::exchange(path.measured, search.result());
      // A changed limit may be the result of congestion, so the next full search is brought forward.
      if (previous != 0 && path.measured != previous && path.measured < device_mtu_)
        path.search_due_at = std::min(path.search_due_at, path.check_due_at + kConfirmationDelay);
      path.was_searched = true;
      path.search.reset();
      searching_.erase(node);
      update_limit(node, path);
      continue;
    }
    const bool is_retry = std::exchange(path.probed_size, search.candidate()) == search.candidate();
    out.insert(out.end(), is_retry ? kRetryProbes : 1, {node, search.candidate()});
  }
  return out;
}

int PathMtuMonitor::mtu(const std::string& node) const {
  const auto it = paths_.find(node);
  if (it == paths_.end() || it->second.measured == 0) return 0;
  const auto limit = limits_.find(node);
  return limit == limits_.end() ? device_mtu_ : limit->second;
}

int PathMtuMonitor::announcement(const std::string& node) const {
  const auto it = paths_.find(node);
  if (it == paths_.end() || !it->second.was_searched) return 0;
  // If no probe of the search has arrived, no limit is known.
  return it->second.measured == 0 ? device_mtu_ : it->second.measured;
}

// Recomputes the node's entry in `limits_` from the measured and the announced MTU.
void PathMtuMonitor::update_limit(const std::string& node, const Path& path) {
  int limit = device_mtu_;
  for (const int mtu : {path.measured, path.announced})
    if (mtu != 0) limit = std::min(limit, mtu);
  if (limit < device_mtu_)
    limits_[node] = limit;
  else
    limits_.erase(node);
}

}  // namespace panal
