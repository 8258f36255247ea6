#include "manager/home_poller.h"

#include "swarm/stacks/deployment.h"

namespace panal {

static constexpr Duration kHomeCallTimeout = 5s, kHomePollInterval = 150ms, kHomeRetryDelay = 1s;
static constexpr Duration kUnusedPollTimeout = 3s;

Task<Result<stacks::HomeResponse>> call_home(Transport& transport, std::string address,
                                             const stacks::HomeRequest& request) {
  const stacks::HomeRequest brief{request.project, request.node_id, request.run,         request.swarm_id,
                                  request.index,   std::nullopt,    request.first_starts};
  Result<stacks::HomeResponse> response = stacks::HomeResponse();
  for (const stacks::HomeRequest* sent : {&brief, &request}) {
    // An order may have a few megabytes.
    const Duration timeout = sent->order ? 6 * kHomeCallTimeout : kHomeCallTimeout;
    CO_TRY(const std::string text,
           co_await transport.call(address, stacks::kHomeMethod, encode_json(*sent), timeout));
    response = decode_json<stacks::HomeResponse>(text);
    if (!response || response->has_order || !request.order) break;
  }
  co_return response;
}

const Result<stacks::HomeResponse>* HomePoller::poll(
    const Node& node, const std::string& stack, const std::string& key,
    const std::function<stacks::HomeRequest()>& make_request) {
  const std::string address = stacks::find_home_address(deps_.store, node, deps_.node_id);
  std::shared_ptr<Poll>& poll = polls_[stack];
  const bool is_new = !poll || poll->key != key || poll->address != address;
  if (is_new) poll = std::make_shared<Poll>(Poll{key, address, make_request()});
  poll->last_use = deps_.loop.now();
  if (is_new) scope_.spawn(run(poll));
  return poll->response ? &*poll->response : nullptr;
}

Task<void> HomePoller::run(std::shared_ptr<Poll> poll) {
  const auto is_current = [&] {
    const auto found = polls_.find(poll->request.project);
    return found != polls_.end() && found->second == poll;
  };
  // A home that has restarted would take the order of a deployment that has ended.
  const auto is_needed = [&] {
    const StackDeployment* active = stacks::find_active_deployment(deps_.store, poll->request.project);
    return active && stacks::name_open_run(*active) == poll->request.run &&
           deps_.loop.now() - poll->last_use <= kUnusedPollTimeout;
  };
  co_await deps_.loop.yield();
  while (is_current() && !deps_.stop.is_cancelled()) {
    if (!is_needed()) {
      polls_.erase(poll->request.project);
      break;
    }
    poll->response = co_await call_home(deps_.transport, poll->address, poll->request);
    deps_.responded.notify(deps_.loop);
    // The node delays its response while the order is in progress.
    const Result<stacks::HomeResponse>& response = *poll->response;
    if (!response || !response->has_order || response->result)
      co_await deps_.loop.sleep(response ? kHomePollInterval : kHomeRetryDelay);
  }
}

}  // namespace panal
