#include "swarm/policy/tag_follower.h"

#include "swarm/spec/policies.h"
#include "swarm/testing/fake_cluster_test.h"

namespace panal {
using test::Cluster;

static const std::string kOld = "sha256:" + std::string(64, 'a'), kNew = "sha256:" + std::string(64, 'b');

namespace {

struct FollowingCluster : Cluster {
  TagFollower follower;
  std::string id;
  explicit FollowingCluster(const std::string& label, const std::string& image = "web:1@" + kOld) {
    add_node("a");
    ServiceSpec s = make_spec("web", 2);
    s.task.container.image = image;
    s.labels[kFollowTagLabel] = label;
    id = add_service(s);
    settle();
  }
  const Service& web() const { return store.services.at(id); }
  void resolve_to(const std::string& digest) {
    follower.record_result("web:1", {digest});
    Planner planner(store);
    (void)planner.plan(now, random, agent_progress());
    Command c = planner.plan_policies(now, random, [&](Draft& d) { follower.update_services(d); }).command;
    if (!c.empty()) apply(std::move(c));
    settle();
  }
  std::string image() const { return web().spec.task.container.image; }
};

}  // namespace

TEST_CASE("tags: a rehearsal follows none") {
  FollowingCluster c("yes");
  c.store.cluster.restore_holds[kRehearsalHold];
  CHECK(!c.follower.next_lookup(c.store, c.now, {}));
  c.resolve_to(kNew);
  CHECK(c.image() == "web:1@" + kOld);
}

TEST_CASE("tags: a new digest is rolled out once") {
  FollowingCluster c("yes");
  c.resolve_to(kOld);
  CHECK(c.update_state(c.id).empty());
  c.resolve_to(kNew);
  CHECK(c.image() == "web:1@" + kNew);
  CHECK(c.update_state(c.id) == "completed");
  for (const auto& t : c.running(c.id)) CHECK(t.spec.container.image == "web:1@" + kNew);
  Service rolled_back = c.web();
  change_spec(rolled_back, *c.web().previous, SpecChange::kRollback, c.now);
  c.put(Kind::kService, rolled_back);
  c.settle();
  c.resolve_to(kNew);
  CHECK(c.image() == "web:1@" + kOld);  // the user's rollback stays in effect
}

TEST_CASE("tags: an unpinned image starts from the first digest that its tag resolves to") {
  FollowingCluster c("yes", "web:1");
  c.resolve_to(kOld);
  CHECK(c.image() == "web:1");
  c.resolve_to(kNew);
  CHECK(c.image() == "web:1@" + kNew);
}

TEST_CASE("tags: there are no lookups and no updates outside the window") {
  FollowingCluster c("window=10:00-11:30");  // the test clock starts at 08:00
  CHECK(!c.follower.next_lookup(c.store, c.now, MonoTime(1h)));
  c.resolve_to(kNew);
  CHECK(c.image() == "web:1@" + kOld);
  c.now += 2h + 30min;
  CHECK(c.follower.next_lookup(c.store, c.now, MonoTime(1h))->image == "web:1");
  c.resolve_to(kNew);
  CHECK(c.image() == "web:1@" + kNew);
}

TEST_CASE("tags: services with the same image share one lookup per interval") {
  FollowingCluster c("every=10m");
  ServiceSpec s = c.web().spec;
  s.name = "other";
  c.add_service(s);
  CHECK(c.follower.next_lookup(c.store, c.now, MonoTime(1h))->image == "web:1");
  CHECK(!c.follower.next_lookup(c.store, c.now, MonoTime(1h + 9min)));
  CHECK(c.follower.next_lookup(c.store, c.now, MonoTime(1h + 10min)));
}

TEST_CASE("tags: a lookup does not apply to a spec that was written after it started") {
  FollowingCluster c("yes");
  REQUIRE(c.follower.next_lookup(c.store, c.now, MonoTime(1h)));
  Service updated = c.web();
  ServiceSpec next = updated.spec;
  next.task.container.image = "web:1@" + kNew;
  change_spec(updated, next, SpecChange::kUpdate, c.now);
  Command by_user;
  by_user.put(Kind::kService, updated, updated.meta.version);
  c.apply(std::move(by_user));
  c.settle();
  c.resolve_to(kOld);
  CHECK(c.image() == "web:1@" + kNew);

  REQUIRE(c.follower.next_lookup(c.store, c.now, MonoTime(1h + 1s)));  // without waiting for the interval
  CHECK(!c.follower.next_lookup(c.store, c.now, MonoTime(1h + 2s)));
  c.resolve_to(kOld);  // the tag has really moved back
  CHECK(c.image() == "web:1@" + kOld);
}

TEST_CASE("tags: no service follows a result that may be outdated") {
  FollowingCluster c("yes");
  SUBCASE("the next lookup fails") {
    REQUIRE(c.follower.next_lookup(c.store, c.now, MonoTime(1h)));
    c.follower.finish_lookup("web:1", ResolvedImage{kNew});
    c.follower.finish_lookup("web:1", fail(Code::kUnavailable, "connection refused"));
  }
  SUBCASE("the lookup began in an earlier term") { c.follower.finish_lookup("web:1", ResolvedImage{kNew}); }
  Planner planner(c.store);
  (void)planner.plan(c.now, c.random, c.agent_progress());  // plan_policies() requires a plan first
  CHECK(planner.plan_policies(c.now, c.random, [&](Draft& d) { c.follower.update_services(d); })
            .command.empty());
}

}  // namespace panal
