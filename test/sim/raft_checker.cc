// Implements RaftChecker: one leader per term, matching logs, equal stores, and no lost acknowledged write.
#include "sim/checkers.h"

namespace panal::sim {

static uint64_t hash_of(const raft::Entry& e) {
  return std::hash<std::string>{}(e.data) * 31 + static_cast<uint64_t>(e.type);
}

// Hashes a command without its time, which the leader overwrites.
static uint64_t request_hash(Command command) {
  command.time = {};
  return std::hash<std::string>{}(encode(command));
}

static std::string node_label(const SimNode& n) { return "n" + std::to_string(n.index + 1); }

void RaftChecker::check_node(SimNode& node) {
  if (const auto m = node.manager()) check_replica(node, m->replica());
  for (const auto& ack : std::exchange(acks_, {})) {
    auto it = accepted_.find(ack.hash);
    if (it == accepted_.end())
      world_.violate("n" + std::to_string(ack.node + 1) +
                     " acknowledged a write that is not committed: " + ack.text);
    else if (ack.index < it->second)
      world_.violate("n" + std::to_string(ack.node + 1) +
                     " acknowledged a write it has not applied: " + ack.text);
  }
}

void RaftChecker::check_replica(SimNode& node, const raft::Replica& replica) {
  if (replica.is_leader()) {
    const auto [it, fresh] = leaders_.try_emplace(replica.term(), node.raft_id());
    if (it->second != node.raft_id())
      world_.violate("two leaders in term " + std::to_string(replica.term()) + ", one is " +
                     node_label(node));
  }
  const auto recorded = node.process->log.lock();
  const RecordedLog& log = *recorded;
  auto& [boot, id, upto, base] = seen_[node.index];
  if (boot != node.boots || id != node.raft_id()) {
    boot = node.boots;
    id = node.raft_id();
    upto = base = log.base();
  }
  if (log.base() > base) {
    ++world_.installs;
    base = log.base();
  }
  upto = std::max(upto, base);
  while (upto < replica.applied()) {
    const auto* e = log.entry(++upto);
    if (!e)
      return world_.violate(node_label(node) + " applied index " + std::to_string(upto) +
                            " and never had it in its log");
    check_entry(node, upto, *e);
  }
}

void RaftChecker::check_entry(SimNode& node, raft::Index index, const raft::Entry& entry) {
  const uint64_t hash = hash_of(entry);
  if (index <= history_.size()) {
    const auto& known = history_[index - 1];
    if (known.term != entry.term || known.hash != hash)
      world_.violate(node_label(node) + " committed another entry at index " + std::to_string(index));
    return;
  }
  if (index != history_.size() + 1)
    return world_.violate(node_label(node) + " applied index " + std::to_string(index) +
                          " before any node had applied the previous one");
  history_.push_back({entry.term, hash, entry.type});
  if (entry.type != raft::EntryType::kCommand) return;
  const auto command = decode_command(entry.data);
  if (!command) return world_.violate("a command in the log cannot be decoded: " + command.error().message);
  const bool is_plan = command->base_index.has_value();  // The leader's plans are never acknowledged.
  // A repeated request may be acknowledged on the strength of the first.
  if (store_checker_.apply(index, *command) && !is_plan) accepted_.try_emplace(request_hash(*command), index);
}

void RaftChecker::record_ack(SimNode& node, const Command& command, raft::Index applied) {
  acks_.push_back({node.index, request_hash(command), applied, encode(command).substr(0, 300)});
}

void RaftChecker::compare_logs() {
  for (auto& n : world_.nodes) {
    const auto m = n->manager();
    if (!m) continue;
    const raft::Replica& replica = m->replica();
    for (raft::Index i = replica.last_index(); i > 0 && i + 200 > replica.last_index(); --i) {
      const auto* e = replica.entry(i);
      if (!e) break;
      const uint64_t hash = hash_of(*e);
      const auto [it, fresh] = entries_.try_emplace({i, e->term}, hash);
      if (it->second != hash)
        return world_.violate("logs differ at index " + std::to_string(i) + ", term " +
                              std::to_string(e->term) + " (" + node_label(*n) + ")");
    }
  }
}

void RaftChecker::compare_stores() {
  std::map<uint64_t, std::pair<uint64_t, std::string>> at;
  if (store_checker_.store().index > 0)
    at[store_checker_.store().index] = {store_checker_.store().hash(), "the history"};
  for (auto& n : world_.nodes) {
    const auto m = n->manager();
    if (!m) continue;
    const uint64_t hash = m->store().hash();
    const auto [it, fresh] = at.try_emplace(m->store().index, hash, node_label(*n));
    if (it->second.first != hash)
      return world_.violate(node_label(*n) + " and " + it->second.second +
                            " have different stores at index " + std::to_string(m->store().index));
  }
}

}  // namespace panal::sim
