#include "network/neighbor_monitor.h"

#include <algorithm>

namespace panal {

static constexpr int kMissedRounds = 3, kSteadyRounds = 3, kLongestProof = 6;  // doublings of kSteadyRounds
static constexpr int kAskedAgain = 3;
static constexpr Duration kForgiven = 5min;  // after that long without a change
static constexpr std::chrono::seconds kBetweenGreetings = 1s;
static constexpr int kLongestPause = 6;  // doublings of it
static constexpr Duration kLongestLine = 1s, kForEachStranger = 100ms;

void Neighbours::note_answer(const std::string& name, Node& node, MonoTime now) {
  if (!node.heard) node.lag = node.missed;
  node.known = node.heard = true;
  node.missed = 0;
  ++node.steady;
  if (!silent_.contains(name) || node.steady < kSteadyRounds << std::min(node.falls - 1, kLongestProof))
    return;
  silent_.erase(name);
  node.changed = now;
}

void Neighbours::note_silence(const std::string& name, Node& node, MonoTime now) {
  ++node.missed;
  node.steady = 0;
  if (!node.known || silent_.contains(name) || node.missed < kMissedRounds + node.lag) return;
  silent_.insert(name);
  if (now - node.changed > kForgiven) node.falls = 0;
  ++node.falls;
  node.changed = now;
}

void Neighbours::meet(const std::set<std::string>& nodes) {
  const auto is_gone = [&](const std::string& name) { return !nodes.contains(name); };
  std::erase_if(nodes_, [&](const auto& entry) { return is_gone(entry.first); });
  std::erase_if(silent_, is_gone);
  std::erase_if(waited_for_, is_gone);
  std::erase_if(strangers_, [&](const auto& entry) { return is_gone(entry.second); });
  for (const auto& name : nodes)
    if (nodes_.try_emplace(name).second) strangers_.emplace(MonoTime{}, name);
}

// Who has never answered may not know how. Thousands of them are asked no more often than a few.
Duration Neighbours::pause(const Node& node) const {
  if (node.known) return kBetweenGreetings;
  if (node.greetings == 0) return {};
  return std::max<Duration>(kBetweenGreetings * (1 << std::min(node.greetings, kLongestPause)),
                            kForEachStranger * strangers_.size());
}

std::vector<std::string> Neighbours::round(const std::set<std::string>& busy,
                                           const std::set<std::string>& answered, MonoTime now) {
  std::set<std::string> looked_at = waited_for_;
  for (const auto& [due, name] : strangers_) {
    if (due > now) break;
    looked_at.insert(name);
  }
  for (const auto* names : {&busy, &answered})
    for (const auto& name : *names)
      if (nodes_.contains(name)) looked_at.insert(name);
  std::vector<std::string> out;
  for (const auto& name : looked_at) {
    Node& node = nodes_[name];
    if (answered.contains(name))
      note_answer(name, node, now);
    else if (node.asked || !node.known)
      note_silence(name, node, now);

    const bool matters = busy.contains(name);
    const bool is_missed = !node.known || silent_.contains(name);
    const bool greet = !matters && is_missed && now - node.greeted >= pause(node);
    if (greet) {
      node.greeted = now;
      ++node.greetings;
    }
    if (greet || (matters && !node.asked)) {
      node.heard = false;
      node.missed = 0;
    }
    node.asked = matters;
    const bool doubted = matters && node.known && node.missed > 0 && !silent_.contains(name);
    if (matters || greet) out.insert(out.end(), doubted ? kAskedAgain : 1, name);
    const bool is_stranger = !node.known && !matters;
    if (matters || (is_missed && !is_stranger))
      waited_for_.insert(name);
    else
      waited_for_.erase(name);
    strangers_.erase({node.due, name});
    if (!is_stranger) continue;
    // Until an answer could have come each round is counted: it tells how long the line is.
    const bool may_answer = now - node.greeted < kLongestLine;
    node.due = may_answer ? now : node.greeted + pause(node);
    strangers_.emplace(node.due, name);
  }
  return out;
}

}  // namespace panal
