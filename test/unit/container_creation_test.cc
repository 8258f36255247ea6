// Tests the components that create and remove containers, each on the simulated host.
#include <doctest/doctest.h>

#include "engine/containers/container_namespaces.h"
#include "engine/containers/creator.h"
#include "engine/containers/remover.h"
#include "unit/container_host.h"

namespace panal {

namespace {

struct CreatorFixture : test::SimulatedHost {
  ConmonPool pool{host};
  MountResolver resolver{host, {images, volumes, records}};
  ContainerCreator creator{host, {images, networks, records, container_events, pool, links, resolver}};

  Result<CreateResult> create(const std::string& name, const HostConfig& host_config) {
    ContainerConfig config;
    config.image = engine_sim::kImageId;
    config.cmd = std::vector<std::string>{"app", "--flag"};
    return run(creator.create(name, config, host_config, {}, ContainerOrigin::kUser, std::nullopt, {}));
  }
};

struct RemoverFixture : test::SimulatedHost {
  ConmonPool pool{host};
  Execs execs{host, {records, container_events, links, pool}};
  std::function<Task<void>(LivePtr)> before_removal;
  ContainerRemover remover{host, {images, volumes, records, pool, execs, before_removal}};

  void remove_orphans() {
    remover.start_removing_orphans();
    advance(10s);
  }
};

}  // namespace

TEST_CASE("container creator: a container gets Docker's defaults, a directory and a synced record") {
  CreatorFixture f;
  const int syncs_before = f.db.syncs;
  const std::string id = f.create("/web", {}).value().id;
  const Container& c = f.records.find("web").value()->record;
  CHECK(c.id == id);
  CHECK(c.path == "app");
  CHECK(c.args == std::vector<std::string>{"--flag"});
  CHECK(c.hostname == id.substr(0, 12));
  CHECK(c.networks.contains("bridge"));
  CHECK(c.host.restart_policy.name == "no");
  CHECK(f.machine.files.is_directory(f.host.paths.dir(c)));
  CHECK(f.db.syncs == syncs_before + 1);
  CHECK(f.create("web", {}).error().code == Code::kConflict);
}

TEST_CASE("container creator: a failed creation leaves no name, directory or anonymous volume") {
  CreatorFixture f;
  HostConfig host;
  host.binds = {"/anonymous", "named:/named"};
  host.storage_opt["size"] = "large";
  CHECK(f.create("web", host).error().message == "StorageOpt: invalid size: 'large'");
  CHECK(f.records.check_name_free("web"));
  CHECK(f.machine.files.list_dir_or_empty(engine_sim::kContainersDir).empty());
  CHECK(f.volumes.all().size() == 1);
  CHECK(f.volumes.find("named"));
}

TEST_CASE("mount resolver: the modes of -v and the options of --tmpfs reach the mount points") {
  test::SimulatedHost f;
  MountResolver resolver(f.host, {f.images, f.volumes, f.records});
  Container c = f.container("web");
  c.host.binds = {"/src:/bind:ro,Z", "named:/named", "/anonymous"};
  c.host.tmpfs["/tmp"] = "size=1m";
  Mount& mount = c.host.mounts.emplace_back();
  mount.type = "bind";
  mount.source = "/src";
  mount.target = "/mount";
  mount.consistency = "cached";
  REQUIRE(f.run(resolver.resolve(c)));

  std::vector<std::string> modes;
  modes.reserve(c.mounts.size());
  for (const MountPoint& point : c.mounts) modes.push_back(point.destination + " " + point.mode);
  CHECK(modes ==
        std::vector<std::string>{"/bind ro,Z", "/named z", "/anonymous ", "/mount ", "/tmp size=1m"});
  CHECK(!c.mounts[0].rw);
}

TEST_CASE("mount resolver: --volumes-from replaces an anonymous volume, and yields to an explicit mount") {
  test::SimulatedHost f;
  MountResolver resolver(f.host, {f.images, f.volumes, f.records});
  Container donor = f.container("donor");
  f.add_volume(donor, "first");
  f.add_volume(donor, "second");
  f.add(donor);
  Container c = f.container("web");
  c.host.volumes_from = {"donor:ro"};
  c.host.binds = {"/first", "own:/second"};
  REQUIRE(f.run(resolver.resolve(c)));

  REQUIRE(c.mounts.size() == 2);
  CHECK(c.mounts[0].name == "first");
  CHECK(!c.mounts[0].rw);
  CHECK(c.mounts[1].name == "own");
}

TEST_CASE(
    "container namespaces: only a running container's namespaces and shareable /dev/shm can be joined") {
  test::SimulatedHost f;
  Container donor = f.container("donor");
  donor.host.ipc_mode = "shareable";
  const int pid = f.add_running(donor)->record.state.pid;
  f.add_running(f.container("private"));
  f.add(f.container("stopped"));
  OciInputs inputs;
  const auto join_ipc = [&](const std::string& name) {
    Container c = f.container("web");
    c.host.ipc_mode = "container:" + name;
    return set_up_namespaces(f.host, f.records, c, inputs);
  };

  REQUIRE(join_ipc("donor"));
  CHECK(inputs.ipc_ns == "/proc/" + std::to_string(pid) + "/ns/ipc");
  CHECK(inputs.shm_source == f.host.paths.shm(donor));
  CHECK(join_ipc("private").error().message.contains("non-shareable IPC"));
  CHECK(join_ipc("stopped").error().code == Code::kConflict);
}

TEST_CASE("container namespaces: with userns-remap, the runtime gets a second mount of the root") {
  test::SimulatedHost f;
  f.host.settings.ids = {{{0, 100000, 65536}}, {{0, 100000, 65536}}};
  Container c = f.container("web");
  c.state.root_uid = 100000;
  OciInputs inputs{.rootfs = f.host.paths.merged(c), .network_ns = "/run/netns/web"};
  REQUIRE(set_up_namespaces(f.host, f.records, c, inputs));
  CHECK(inputs.user_ns == "/run/netns/web.user");
  CHECK(inputs.rootfs == f.host.paths.mapped_root(c.id));
  CHECK(f.machine.mounts.contains(inputs.rootfs));
  remove_mapped_root(f.host, c.id);
  CHECK(f.machine.mounts.empty());

  f.add_running(f.container("unmapped"));
  c.host.pid_mode = "container:unmapped";
  CHECK(joined_user_namespace(f.records, c).error().message.ends_with("it runs in another user namespace"));
}

TEST_CASE("conmon pool: only a container of the same kind takes over the spare, and an unused one expires") {
  test::SimulatedHost f;
  ConmonPool pool(f.host);
  pool.on_container_started({.tty = true});
  f.advance(ConmonPool::kSpareDelay);
  CHECK(!pool.has_idle_conmon(pool.new_container_id({})));
  const std::string id = pool.new_container_id({.tty = true});
  CHECK(pool.has_idle_conmon(id));

  pool.on_container_started({});
  f.advance(ConmonPool::kSpareDelay);
  CHECK(f.machine.files.list_dir_or_empty(engine_sim::kContainersDir).size() == 2);
  f.advance(ConmonPool::kSpareIdleTimeout);
  CHECK(f.machine.files.list_dir_or_empty(engine_sim::kContainersDir) == std::vector<std::string>{id});
}

TEST_CASE("conmon pool: the conmons of created containers are limited in number and in time") {
  test::SimulatedHost f;
  ConmonPool pool(f.host);
  for (size_t i = 0; i < ConmonPool::kMaxIdle; ++i) pool.on_container_created(std::to_string(i), {});
  pool.on_container_created("excess", {});
  CHECK(pool.has_idle_conmon("0"));
  CHECK(!pool.has_idle_conmon("excess"));
  f.advance(ConmonPool::kCreatedIdleTimeout);
  CHECK(!pool.has_idle_conmon("0"));
}

TEST_CASE("container remover: an anonymous volume stays if another container uses it") {
  RemoverFixture f;
  Container c = f.container("web");
  Container other = f.container("other");
  c.remove_volumes = true;
  const std::string unshared = f.add_volume(c, "");
  const std::string shared = f.add_volume(other, f.add_volume(c, ""));
  f.add_volume(c, "named");
  f.add(other);

  REQUIRE(f.run(f.remover.remove(f.add(c), lifecycle::Leftovers::kUnknown)));
  CHECK(!f.machine.files.exists(f.host.paths.dir(c)));
  CHECK(!f.records.find("web"));
  f.run(f.remover.remove_anonymous_volumes(c));
  CHECK(!f.volumes.find(unshared));
  CHECK(f.volumes.find(shared));
  CHECK(f.volumes.find("named"));
  f.advance(1s);
}

TEST_CASE("container remover: a volume that a removal has kept is no orphan") {
  RemoverFixture f;
  Container removed = f.container("removed");
  const std::string kept = f.add_volume(removed, "");
  REQUIRE(f.run(f.remover.remove(f.add(removed), lifecycle::Leftovers::kUnknown)));
  Container never_stored = f.container("interrupted");
  const std::string orphan = f.add_volume(never_stored, "");

  f.remove_orphans();
  CHECK(f.volumes.find(kept));
  CHECK(!f.volumes.find(orphan));
}

TEST_CASE("container remover: a directory is an orphan unless it has a record or a spare conmon") {
  RemoverFixture f;
  const std::string stored = f.add(f.container("stored"))->record.id;
  const Container orphan = f.container("orphan");
  REQUIRE(f.host.ensure_container_dir(orphan));
  f.pool.on_container_started({});
  f.advance(ConmonPool::kSpareDelay);

  f.remove_orphans();
  CHECK(!f.machine.files.exists(f.host.paths.dir(orphan)));
  CHECK(f.machine.files.exists(f.host.paths.dir(stored)));
  CHECK(f.machine.files.exists(f.host.paths.dir(f.pool.new_container_id({}))));
}

}  // namespace panal
