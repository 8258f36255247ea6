#include "manager/raft_node.h"

#include <algorithm>

#include "raft/codec.h"
#include "store/snapshot.h"

namespace panal {

static constexpr Duration kCommitTimeout = 20s;
static constexpr Duration kMemberChangeTimeout = 30s;
static constexpr Duration kMemberChangeRetryDelay = 200ms;
static constexpr Duration kLeadershipTransferTimeout = 2s;
static constexpr raft::Index kMaxPromotionLag = 8;

namespace {

// The result of a proposal. It is shared with the replica, which may complete it after the caller's timeout.
struct PendingProposal {
  Event completed;
  std::optional<Result<raft::Index>> result;
};

raft::Replica::Done completion_of(std::shared_ptr<PendingProposal> proposal, Loop& loop) {
  return [proposal = std::move(proposal), &loop](Result<raft::Index> result) {
    proposal->result = std::move(result);
    proposal->completed.notify(loop);
  };
}

uint64_t now_ms(const Loop& loop) { return static_cast<uint64_t>(loop.now().time_since_epoch() / 1ms); }

}  // namespace

RaftNode::RaftNode(Deps deps, ReplicatedStore::Callbacks callbacks, std::function<void()> on_progress)
    : deps_(std::move(deps)),
      on_progress_(std::move(on_progress)),
      state_(std::move(callbacks)),
      peers_(deps_.loop, deps_.transport, stop_),
      replica_(
          std::move(deps_.core), deps_.id, *deps_.disk, state_,
          [this](raft::Message message) { send(std::move(message)); }, deps_.retention),
      snapshots_(deps_.loop, deps_.transport, replica_, stop_) {
  replica_.on_progress = [this] { on_replica_event(); };
  replica_.on_snapshot_offer = std::bind_front(&SnapshotTransfer::start_download, &snapshots_);
}

Result<> RaftNode::start(RaftStartMode mode) {
  raft::Configuration bootstrap;
  if (mode == RaftStartMode::kBootstrap) bootstrap = {{deps_.id, deps_.address, raft::Role::kVoter}};
  TRYV(mode == RaftStartMode::kForceNew ? replica_.start_alone(now_ms(deps_.loop), deps_.address)
                                        : replica_.start(now_ms(deps_.loop), bootstrap));

  deps_.transport.set_local_address(deps_.address);
  deps_.transport.serve(kRaftMethod, {"manager"}, std::bind_front(&RaftNode::on_messages, this));
  snapshots_.start();
  return {};
}

void RaftNode::stop() {
  stop_.cancel();
  if (tick_timer_) deps_.loop.cancel(*std::exchange(tick_timer_, std::nullopt));
  replica_.stop();
  changed_.notify(deps_.loop);
}

Task<void> RaftNode::join() {
  co_await deps_.transport.stop_serving(kRaftMethod);
  co_await snapshots_.join();
  co_await peers_.join();
  deps_.transport.set_local_address("");
}

// ---- Driving the replica

void RaftNode::send(raft::Message message) {
  // The replica knows only the configured address, which is wrong inside the tunnel or after a member has
  // moved.
  if (std::string address = preferred_address(message.to); !address.empty())
    message.address = std::move(address);
  message.sender_address = preferred_address(deps_.id);
  const raft::Index match_index = replica_.match_index(message.to).value_or(0);
  peers_.send(std::move(message), match_index);
}

void RaftNode::schedule_tick() {
  if (is_stopping()) return;
  if (tick_timer_) deps_.loop.cancel(*tick_timer_);
  const uint64_t now = now_ms(deps_.loop);
  tick_timer_ = deps_.loop.call_after(std::chrono::milliseconds(replica_.next_tick_ms(now) - now), [this] {
    tick_timer_.reset();
    replica_.tick(now_ms(deps_.loop));
    schedule_tick();
  });
}

void RaftNode::on_replica_event() {
  schedule_tick();
  const auto can_promote = [this](const raft::Server& server) { return is_promotable(server); };
  const Progress progress{replica_.applied(), replica_.leader_id(), replica_.is_ready(),
                          replica_.has_failed(), std::ranges::any_of(replica_.configuration(), can_promote)};
  if (std::exchange(progress_, progress) == progress) return;  // For example, after a heartbeat.
  changed_.notify(deps_.loop);
  on_progress_();
}

// Passes a batch of messages from another manager to the replica. The response says why this manager cannot
// write its log, or is empty.
Task<Result<std::string>> RaftNode::on_messages(Peer peer, std::string bytes) {
  CO_TRY(auto messages, raft::decode_batch(bytes));
  // The timeouts follow the measured round-trip times between the managers.
  if (std::exchange(timeouts_, peers_.timeouts()) != peers_.timeouts())
    replica_.set_timeouts(timeouts_.election_ms, timeouts_.heartbeat_ms);

  for (raft::Message& message : messages) {
    // Ignore a message for another member, such as an earlier one that had this address.
    if (message.to != deps_.id) continue;
    // A member that asks the leader for a vote does not receive its messages, for example behind a firewall.
    if (message.type != raft::MessageType::kVote || !replica_.is_leader())
      peers_.record_contact(message.from);
    if (!message.sender_address.empty()) learn_address(message.from, message.sender_address);
    // In a received message, `address` is where the response goes.
    message.address = preferred_address(message.from);
    if (message.address.empty()) {
      const raft::Server* sender = find_member(message.from);
      message.address = sender ? sender->address : deps_.address_of(peer);
    }
    replica_.receive(now_ms(deps_.loop), message);
    schedule_tick();
  }
  co_return replica_.write_error();
}

// ---- Proposals

Task<Result<>> RaftNode::append(Command command) {
  Loop& loop = deps_.loop;
  const auto proposal = std::make_shared<PendingProposal>();
  replica_.propose(now_ms(deps_.loop), encode(command), completion_of(proposal, loop));

  const auto is_complete = [&] { return proposal->result.has_value(); };
  if (!co_await proposal->completed.wait_until(loop, is_complete, kCommitTimeout, &stop_))
    co_return fail(Code::kUnavailable, no_quorum_reason());
  if (*proposal->result) co_return Result<>{};

  Error& error = proposal->result->error();
  // If no other manager has taken over, the user needs to know how to restore the quorum.
  if (error.is(raft::kLeadershipLost) && replica_.leader_id() == 0)
    error.message = no_quorum_reason() + " The request may or may not have taken effect.";
  co_return std::unexpected(std::move(error));
}

Task<Result<>> RaftNode::change_member(raft::Server server, bool remove) {
  Loop& loop = deps_.loop;
  const MonoTime deadline = loop.now() + kMemberChangeTimeout;
  for (;;) {
    const auto proposal = std::make_shared<PendingProposal>();
    replica_.change(now_ms(deps_.loop), server, remove, completion_of(proposal, loop));

    const auto is_complete = [&] { return proposal->result.has_value(); };
    if (!co_await proposal->completed.wait_until(loop, is_complete, deadline - loop.now(), &stop_))
      co_return fail(Code::kTimeout,
                     "the managers did not confirm the membership change within 30 seconds; check them with "
                     "docker node ls");
    if (*proposal->result) co_return Result<>{};
    // kConflict means that another membership change is in progress.
    if (proposal->result->error().code != Code::kConflict || loop.now() >= deadline)
      co_return std::unexpected(proposal->result->error());
    co_await loop.sleep(kMemberChangeRetryDelay);
  }
}

Task<bool> RaftNode::transfer_leadership(raft::Id successor) {
  replica_.transfer(now_ms(deps_.loop), successor);
  const auto has_stepped_down = [this] { return !replica_.is_leader(); };
  co_return co_await changed_.wait_until(deps_.loop, has_stepped_down, kLeadershipTransferTimeout);
}

// ---- Members

static const Node* find_node_by_raft_id(const Store& store, raft::Id id) {
  const auto& nodes = store.indexes.nodes_by_raft_id(std::to_string(id));
  return nodes.empty() ? nullptr : store.node(*nodes.begin());
}

void RaftNode::set_address(std::string address) {
  deps_.address = std::move(address);
  deps_.transport.set_local_address(deps_.address);
}

void RaftNode::learn_address(raft::Id id, const std::string& address) {
  if (id == deps_.id) return;
  peers_.learn_address(id, address);
  // A snapshot download from this member continues at its new address.
  if (const auto& download = replica_.download(); download && download->from == id)
    download->address = preferred_address(id);
}

const std::string* RaftNode::reported_address(raft::Id id) const {
  return id == deps_.id ? &deps_.address : peers_.reported_address(id);
}

// Returns the address that overrides the configuration: the member's address inside the tunnel, or else the
// one that it has recently reported. Returns an empty string if there is neither.
std::string RaftNode::preferred_address(raft::Id id) const {
  if (id == 0) return "";
  if (std::string address = deps_.tunnel_address_of(id); !address.empty()) return address;
  const std::string* reported = reported_address(id);
  return reported ? *reported : "";
}

// A manager that is still catching up may know its leader only from the messages that it has received.
std::string RaftNode::leader_address() const {
  const raft::Id leader = replica_.leader_id();
  if (std::string address = preferred_address(leader); !address.empty()) return address;
  if (const Node* node = find_node_by_raft_id(store(), leader)) return node->manager_address;
  if (const raft::Server* server = find_member(leader); server && leader != 0) return server->address;
  return peers_.address(leader);
}

const raft::Server* RaftNode::find_member(raft::Id id) const {
  const raft::Configuration& members = replica_.configuration();
  const auto it = std::ranges::find(members, id, &raft::Server::id);
  return it == members.end() ? nullptr : &*it;
}

bool RaftNode::is_promotable(const raft::Server& server) const {
  const auto match = replica_.match_index(server.id);
  return server.role == raft::Role::kStandby && peers_.is_responsive(server.id) && match &&
         *match + kMaxPromotionLag >= replica_.last_index();
}

std::vector<MemberHealth> RaftNode::member_health() const {
  std::vector<MemberHealth> members;
  for (const raft::Server& server : replica_.configuration()) {
    const Node* node = find_node_by_raft_id(store(), server.id);
    const bool has_hostname = node && !node->description.hostname.empty();
    members.push_back({.id = server.id,
                       .name = has_hostname ? node->description.hostname : server.address,
                       .is_voter = server.role == raft::Role::kVoter,
                       .is_responsive = server.id == deps_.id || peers_.is_responsive(server.id),
                       .log_error = log_error(server.id)});
  }
  return members;
}

std::string RaftNode::log_error(raft::Id id) const {
  return id == deps_.id ? replica_.write_error() : peers_.log_error(id);
}

std::string RaftNode::no_quorum_reason() const {
  if (replica_.has_failed()) return "the Raft log of this manager has stopped: " + replica_.failure();
  if (!replica_.write_error().empty())
    return "The swarm's state cannot be written." + describe_log_errors(member_health());
  return "rpc error: code = Unknown desc = The swarm does not have a leader. It's possible that too few "
         "managers are online. Make sure more than half of the managers are online." +
         quorum_recovery_hint(member_health());
}

// ---- ReplicatedStore

Result<> ReplicatedStore::apply(raft::Index index, const std::string& bytes) {
  TRY(const Command command, decode_command(bytes));
  callbacks_.on_command(store, &command);
  auto applied = store.apply(index, command);
  callbacks_.on_touched(std::exchange(store.touched, {}));
  if (applied) callbacks_.on_applied(store);
  return applied;
}

std::unique_ptr<raft::StateMachine::SnapshotSource> ReplicatedStore::begin_snapshot() {
  return std::make_unique<StoreSnapshotSource>(store);
}

std::shared_ptr<raft::StateMachine::SnapshotBuilder> ReplicatedStore::make_snapshot_builder() {
  return std::make_shared<StoreSnapshotBuilder>();
}

void ReplicatedStore::install_snapshot(SnapshotBuilder& builder) {
  static_cast<StoreSnapshotBuilder&>(builder).swap_into(store);
  callbacks_.on_command(store, nullptr);
  callbacks_.on_applied(store);
}

// A setting of 0 selects the default.
raft::Retention ReplicatedStore::effective_retention(raft::Retention defaults) const {
  const ClusterSettings& settings = store.cluster;
  return {settings.snapshot_interval ? settings.snapshot_interval : defaults.snapshot_every,
          settings.trailing_entries ? settings.trailing_entries : defaults.trailing};
}

}  // namespace panal
