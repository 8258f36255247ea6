#include "agent/http_ingress/proxy_filter.h"

namespace panal {

void ProxyFilter::reset() {
  is_installed_ = false;
  allowed_.reset();
}

Task<Result<>> ProxyFilter::install() {
  if (!is_installed_) CO_TRYV(co_await host_.install_filter(proxy_.namespace_path()));
  is_installed_ = true;
  co_return Result<>{};
}

Task<Result<>> ProxyFilter::update(const ServersByBackend& desired, std::set<ProxyServer> in_use) {
  std::set<ProxyTarget> targets;
  for (const auto& [backend, servers] : desired)
    for (const ProxyServer& server : servers) targets.insert(server.target);
  // `in_use` may only keep a target allowed, because a compromised proxy could report any server in it.
  for (const ProxyServer& server : in_use)
    if (allowed_ && allowed_->contains(server.target)) targets.insert(server.target);
  if (targets == allowed_) co_return Result<>{};
  CO_TRYV(co_await host_.allow_targets(proxy_.namespace_path(), targets));
  allowed_ = std::move(targets);
  co_return Result<>{};
}

}  // namespace panal
