#include "node/membership/context.h"

namespace panal {
namespace {

struct NameLookup {
  std::optional<Result<std::vector<std::string>>> addresses;
  Event finished;
};

Task<void> run_name_lookup(Loop& loop, HostNetwork& network, std::string name,
                           std::shared_ptr<NameLookup> lookup) {
  lookup->addresses = co_await network.resolve(std::move(name));
  lookup->finished.notify(loop);
}

}  // namespace

Task<Result<std::vector<std::string>>> MemberContext::resolve(std::string name) const {
  const auto lookup = std::make_shared<NameLookup>();
  if (!stop.is_cancelled()) node_background.spawn(run_name_lookup(loop, network, std::move(name), lookup));
  if (!lookup->addresses) (void)co_await lookup->finished.wait(loop, std::nullopt, &stop);
  co_return lookup->addresses.value_or(fail(Code::kCancelled, "the name lookup was cancelled"));
}

}  // namespace panal
