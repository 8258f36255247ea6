#include "agent/http_ingress/upstream_resolver.h"

#include "swarm/http_ingress/upstreams.h"

namespace panal {

static constexpr Duration kUpstreamLookupInterval = 30s, kUpstreamLookupRetryDelay = 5s;
static constexpr Duration kFirstUpstreamLookupWait = 2s;
// A site outlives a failure of the name server for this long.
static constexpr Duration kMaxUpstreamAddressAge = 10min;

Task<Result<std::vector<std::string>>> resolve_upstream(ProxyHost& host, std::string name) {
  auto addresses = co_await host.resolve(name);
  if (!addresses)
    co_return fail(wrap("the server is neither a reachable standalone container nor known to the host",
                        addresses.error()));
  std::erase_if(*addresses, std::not_fn(is_upstream_address));
  if (addresses->empty())
    co_return fail(Code::kInvalid,
                   "the server " + name +
                       " has only IPv6, loopback or reserved addresses: use an IPv4 address, or " +
                       kHostGatewayName);
  std::ranges::sort(*addresses);
  addresses->resize(std::min(addresses->size(), kMaxUpstreams));
  co_return addresses;
}

Task<UpstreamAddresses> UpstreamResolver::resolve(std::set<std::string> names) {
  const auto is_unused = [&names](const auto& entry) { return !names.contains(entry.first); };
  std::erase_if(lookups_, is_unused);
  std::erase_if(addresses_, is_unused);
  const bool has_new_name = lookups_.size() < names.size();
  for (const std::string& name : names) lookups_.try_emplace(name, Lookup{});
  if (!std::exchange(is_running_, true)) scope_.spawn(run());
  // A name that takes longer causes another pass.
  if (has_new_name && is_running_) (void)co_await finished_.wait(loop_, kFirstUpstreamLookupWait, &stop_);
  co_return addresses_;
}

// A lookup occupies a thread, so they run one at a time.
Task<void> UpstreamResolver::run() {
  while (!stop_.is_cancelled()) {
    const auto next =
        std::ranges::min_element(lookups_, {}, [](const auto& entry) { return entry.second.due_at; });
    if (next == lookups_.end() || next->second.due_at > loop_.now()) break;
    const std::string name = next->first;
    auto result = co_await resolve_upstream(host_, name);
    if (!lookups_.contains(name)) continue;

    Lookup& lookup = lookups_.at(name);
    lookup.due_at = loop_.now() + (result ? kUpstreamLookupInterval : kUpstreamLookupRetryDelay);
    if (result) lookup.succeeded_at = loop_.now();
    if (const auto known = addresses_.find(name); known != addresses_.end() && known->second)
      if (result ? *result == *known->second : loop_.now() < lookup.succeeded_at + kMaxUpstreamAddressAge)
        continue;
    addresses_[name] = std::move(result);
    on_changed_();
  }
  is_running_ = false;
  finished_.notify(loop_);
}

}  // namespace panal
