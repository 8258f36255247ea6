#include "agent/floating_address/address_keeper.h"

#include <algorithm>

#include "agent/http_ingress/node_ingress.h"
#include "base/host_tools.h"
#include "base/log.h"
#include "engine/containers/system_container.h"
#include "swarm/assignments.h"
#include "swarm/http_ingress/upstreams.h"
#include "swarm/spec/closed_ports.h"
#include "swarm/transport.h"

namespace panal {

static constexpr Duration kAddressPollInterval = 1s;
static constexpr Duration kKeepalivedStartInterval = 10s;
// A new keepalived has either heard the holder or taken the address after this time.
static constexpr Duration kVrrpElectionTime = 2500ms;
static constexpr Duration kAddressWithdrawTimeout = 10s;
// A node that has become a candidate just before the holder was drained starts keepalived within this time.
static constexpr Duration kSuccessorStartTime = 5s;
static constexpr Duration kHolderSurveyInterval = 30s, kHolderRecheckInterval = 3s;

void AddressKeeper::start(std::function<bool()> is_connected) {
  is_connected_ = std::move(is_connected);
  keepalived_.adopt();
  has_served_ = keepalived_.priority() > kMaxLastResortPriority;
  knows_routes_ |= has_served_;
  container_changes_ = deps_.containers.changed.subscribe([this](const Container& container) {
    if (is_keepalived(container)) wake_.notify(deps_.loop);
  });
  scope_.spawn(run());
}

void AddressKeeper::wake() {
  needs_pass_ = true;
  wake_.notify(deps_.loop);
}

void AddressKeeper::assign(const Assignments& assignments) {
  if (is_withdrawn_) return;
  knows_routes_ |= assignments.is_from_leader();
  if (std::exchange(is_assignment_known_, true) && assignment_ == assignments.floating_address) return;
  assignment_ = assignments.floating_address;
  const Node* self = find_mesh_node(assignments, node_id_);
  const bool still_serves = self && !wants_closed_ports(*self);
  keep_until_ = still_serves ? deps_.loop.now() + kSuccessorStartTime : MonoTime{};
  next_start_at_ = {};
  wake();
}

Task<void> AddressKeeper::withdraw() {
  assign({});
  is_withdrawn_ = true;
  keep_until_ = {};
  wake();
  // After a timeout, the other nodes take over as they do after a failure.
  (void)co_await pass_finished_.wait_until(
      deps_.loop, [this] { return !keepalived_.exists(); }, kAddressWithdrawTimeout, &stop_);
}

Task<void> AddressKeeper::run() {
  while (!stop_.is_cancelled()) {
    needs_pass_ = false;
    if (const auto result = co_await reconcile(); !result)
      report(AddressFacts{assignment_ ? assignment_->floating.address : "", AddressRole::kFailed,
                          result.error().message});
    pass_finished_.notify(deps_.loop);
    if (needs_pass_) continue;
    (void)co_await wake_.wait(
        deps_.loop, facts_ || keepalived_.exists() ? std::optional(kAddressPollInterval) : std::nullopt,
        &stop_);
  }
}

Task<Result<>> AddressKeeper::reconcile() {
  if (!is_assignment_known_ && keepalived_.is_running()) co_return Result<>{};
  CO_TRY(const std::string held,
         keepalived_.is_running() ? deps_.host.held_address() : Result<std::string>());
  if (!assignment_ && !held.empty() && deps_.loop.now() < keep_until_) co_return Result<>{};
  const bool is_holder = assignment_ && held == assignment_->floating.address;
  if (!assignment_ || (assignment_->rank == 0 && !is_holder)) {
    started_at_.reset();
    CO_TRYV(co_await keepalived_.remove(deps_.loop));
    report(std::nullopt);
    co_return Result<>{};
  }

  const AddressAssignment assignment = *assignment_;
  const std::string& address = assignment.floating.address;
  CO_TRY(const auto lan, deps_.host.find_lan(address));
  if (!lan) {
    started_at_.reset();
    report(AddressFacts{address, AddressRole::kOffSubnet});
    co_return co_await keepalived_.remove(deps_.loop);
  }
  CO_TRY(std::string config, keepalived_config(assignment.floating, *lan));
  if (needs_restart(assignment, config, is_holder))
    co_return co_await start_keepalived(assignment, std::move(config));

  CO_TRYV(keepalived_.set_priority(priority(assignment, is_holder)));
  has_served_ = is_holder && (has_served_ || keepalived_.priority() > kMaxLastResortPriority);
  if (is_connected_()) CO_TRYV(keepalived_.send_heartbeat());
  if (is_holder || !started_at_ || deps_.loop.now() - *started_at_ >= kVrrpElectionTime) {
    next_start_at_ = {};
    report_role(address, is_holder);
  }
  co_return Result<>{};
}

bool AddressKeeper::needs_restart(const AddressAssignment& assignment, const std::string& config,
                                  bool is_holder) const {
  if (!keepalived_.is_running() || keepalived_.config() != config) return true;
  // An upgrade does not move the address from a holder that works. Only a holder's priority can be observed.
  if (keepalived_.is_outdated() && (!is_holder || !priority_check_.fault().empty())) return true;
  // A lower priority takes effect only after a delay, while a restart hands the address over at once.
  return is_holder && !assignment.runs_proxy && keepalived_.priority() > kMaxLastResortPriority;
}

// An error stays in the facts until keepalived works, so that repeated attempts are one problem.
Task<Result<>> AddressKeeper::start_keepalived(AddressAssignment assignment, std::string config) {
  const FloatingAddress& floating = assignment.floating;
  has_served_ = false;
  conflict_.clear();
  priority_check_ = {};
  if (!facts_ || !is_failure(facts_->role) || facts_->address != floating.address)
    report(AddressFacts{floating.address});
  if (std::exchange(started_at_, std::nullopt) && !keepalived_.is_running()) {
    report(AddressFacts{floating.address, AddressRole::kFailed, keepalived_.describe_exit()});
    // The container stays until the next attempt, for its log.
    CO_TRYV(co_await deps_.host.release());
  }
  if (deps_.loop.now() < next_start_at_ && !keepalived_.is_running()) co_return Result<>{};
  next_start_at_ = deps_.loop.now() + kKeepalivedStartInterval;
  CO_TRYV(co_await keepalived_.remove(deps_.loop));

  if (deps_.host.find_keepalived().empty()) {
    const auto has_path = std::bind_front(&HostFiles::exists, &deps_.containers.host_files());
    report(AddressFacts{floating.address, AddressRole::kNoKeepalived,
                        missing_program_message("keepalived", "keepalived", has_path)});
    co_return Result<>{};
  }
  // Another device may have been given the address while this node was off.
  CO_TRY(const AddressSurvey survey, co_await deps_.host.survey(floating.address));
  if (!survey.owner.empty() && std::ranges::count(survey.router_ids, floating.router_id) == 0) {
    report(AddressFacts{floating.address, AddressRole::kInUse, "it is in use by " + survey.owner});
    co_return Result<>{};
  }
  if (stop_.is_cancelled() || assignment_ != assignment) co_return Result<>{};
  CO_TRYV(co_await keepalived_.start(std::move(config), priority(assignment, /*is_holder=*/false)));
  started_at_ = deps_.loop.now();
  co_return Result<>{};
}

// Counts the standalone containers with routes, and the working upstreams that are on this node.
static size_t count_own_sites(const NodeIngress& ingress) {
  const NodeRoutes& routes = ingress.routes();
  std::set<std::string> sites;
  for (const HttpRoute& route : routes.routes()) {
    if (routes.has_running_standalone_container(route)) {
      sites.insert(route.source_id);
      continue;
    }
    for (const auto& [host, port] : route.upstreams) {
      const bool is_here = host == kHostGatewayName ||
                           routes.upstream_names().containers.contains(upstream_container_key(route, host));
      if (is_here && route.error.empty() && !route.is_suspended &&
          std::ranges::count(ingress.status().problems, route.id, &RouteProblem::route_id) == 0)
        sites.insert(host + ":" + std::to_string(port));
    }
  }
  return sites.size();
}

int AddressKeeper::priority(const AddressAssignment& assignment, bool is_holder) const {
  const NodeRoutes& routes = deps_.ingress.routes();
  // Another proxy, such as Traefik during a switch, would lose its sites with the address.
  const bool has_other_proxy = is_holder && has_served_ && deps_.ingress.status().has_port_conflict;
  const bool can_serve = assignment.runs_proxy && knows_routes_ &&
                         (deps_.ingress.status().is_serving || routes.routes().empty() || has_other_proxy);
  return vrrp_priority({assignment.rank, is_holder, can_serve, count_own_sites(deps_.ingress)});
}

void AddressKeeper::report_role(const std::string& address, bool is_holder) {
  if (!is_holder) {
    conflict_.clear();
    priority_check_ = {};
    report(AddressFacts{address, AddressRole::kStandby,
                        keepalived_.priority() > kMaxLastResortPriority ? "" : "no sites"});
    return;
  }
  if (deps_.loop.now() >= next_survey_at_) scope_.spawn(survey_as_holder(address));
  report(AddressFacts{address, AddressRole::kHolder, conflict_, priority_check_.fault()});
}

Task<void> AddressKeeper::survey_as_holder(std::string address) {
  next_survey_at_ = deps_.loop.now() + kHolderSurveyInterval;
  if (const auto survey = co_await deps_.host.survey(std::move(address))) {
    conflict_ = survey->owner;
    // Without a session there is no heartbeat, so keepalived is meant to lower the priority.
    if (!is_connected_())
      priority_check_ = {};
    else if (survey->own_priority)
      priority_check_.observe(keepalived_.priority(), *survey->own_priority);
  }
  if (!conflict_.empty() || priority_check_.has_mismatch())
    next_survey_at_ = deps_.loop.now() + kHolderRecheckInterval;
}

void AddressKeeper::report(std::optional<AddressFacts> facts) {
  if (facts == facts_) return;
  if (facts && is_failure(facts->role))
    log::warn("this node cannot hold the floating address",
              {{"address", facts->address}, {"error", facts->error}});
  else if (facts && !facts->priority_fault.empty())
    log::warn("the floating address does not follow this node's priority",
              {{"address", facts->address}, {"error", facts->priority_fault}});
  else if (facts)
    log::info("floating address role changed",
              {{"address", facts->address}, {"role", std::string(name_of(facts->role))}});
  facts_ = std::move(facts);
  deps_.on_facts_changed(facts_);
}

}  // namespace panal
