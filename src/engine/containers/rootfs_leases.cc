#include "engine/containers/rootfs_leases.h"

namespace panal {

static constexpr Duration kLeaseReleaseTimeout = 10s;

class RootfsLeases::Lease final : public RootfsLease {
 public:
  Lease(RootfsLeases& owner, LivePtr live) : owner_(owner), live_(std::move(live)) {
    live_->leases.insert(this);
  }
  Lease(const Lease&) = delete;
  Lease& operator=(const Lease&) = delete;
  ~Lease() override { owner_.release(live_, this); }

 private:
  RootfsLeases& owner_;
  LivePtr live_;
};

Task<Result<std::shared_ptr<RootfsLease>>> RootfsLeases::acquire(LivePtr live) {
  // The start of an active container has mounted everything already, so no mutex is needed.
  if (lifecycle::is_active(live->state())) co_return std::make_shared<Lease>(*this, live);

  const auto lock = co_await live->mutex.lock(loop_);
  const std::string& id = live->record.id;
  if (live->removed) co_return fail(Code::kConflict, "container " + id + " has been removed");
  if (lifecycle::is_marked_for_removal(live->state()))
    co_return fail(Code::kConflict,
                   "container " + id + " is marked for removal and its files cannot be used");
  // The lease comes first, so that its release undoes a partial setup.
  auto lease = std::make_shared<Lease>(*this, live);
  CO_TRYV(co_await mounts_.mount_rootfs(live, LayerStore::Durability::kDurable));
  CO_TRYV(co_await mounts_.set_up(live));
  co_return lease;
}

void RootfsLeases::release(const LivePtr& live, RootfsLease* lease) {
  live->leases.erase(lease);
  live->changed.notify(loop_);
  // An active container is unmounted by the teardown after its exit.
  if (live->leases.empty() && !stopping_ && !lifecycle::is_active(live->state()))
    scope_.spawn(unmount_if_unused(live));
}

Task<void> RootfsLeases::unmount_if_unused(LivePtr live) {
  const auto lock = co_await live->mutex.lock(loop_);
  // The container may have been started, removed or leased again during the wait for the mutex.
  if (lifecycle::is_active(live->state()) || live->removed || !live->leases.empty()) co_return;
  co_await mounts_.tear_down(live->record);
}

Task<void> RootfsLeases::revoke_all(LivePtr live) {
  co_await wait_for_release(live);
  for (RootfsLease* lease : live->leases)
    if (lease->stop) lease->stop();
  co_await wait_for_release(live);
}

Task<void> RootfsLeases::wait_for_release(LivePtr live) {
  const MonoTime deadline = loop_.now() + kLeaseReleaseTimeout;
  while (!live->leases.empty() && loop_.now() < deadline)
    co_await live->changed.wait(loop_, deadline - loop_.now());
}

}  // namespace panal
