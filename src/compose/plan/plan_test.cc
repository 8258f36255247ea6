#include "compose/load/project_test.h"
#include "compose/plan/convergence.h"
#include "compose/plan/requests.h"

namespace panal::compose {

static std::string digest(std::string_view text) { return "hash of " + std::to_string(text.size()); }

static JsonObject request(const std::string& text, const std::string& more = "",
                          RunningServices running = {}) {
  const auto project = project_of("services: {s: {image: b, " + text + "}}\n" + more, {{"SE", "secret"}});
  REQUIRE_MESSAGE(project, complaint(project));
  ContainerWish wish;
  wish.service = "s";
  wish.name = "shop-s-1";
  wish.hash = "H";
  wish.image_id = "sha256:1";
  wish.anonymous_volumes = {{"/anon", "0123"}};
  const YamlNode service = with_containers(*project->section("services").find("s"), running);
  auto made = container_request(*project, service, wish, running);
  REQUIRE_MESSAGE(made, made.error().message);
  return *made;
}
static std::string host(const std::string& text, const std::string& field, const std::string& more = "",
                        RunningServices running = {}) {
  const JsonObject body = request(text, more, std::move(running));
  const Json* there = body.at("HostConfig").as_object().if_contains(field);
  return there ? dump(*there) : "none";
}

TEST_CASE("a container carries the labels by which Docker Compose knows it") {
  const JsonObject body = request("labels: {own: 1}, tty: true", "", {});
  const JsonObject& labels = body.at("Labels").as_object();
  CHECK(str(labels.at("own")) == "1");
  CHECK(str(labels.at("com.docker.compose.project")) == "shop");
  CHECK(str(labels.at("com.docker.compose.config-hash")) == "H");
  CHECK(str(labels.at("com.docker.compose.container-number")) == "1");
  CHECK(str(labels.at("com.docker.compose.oneoff")) == "False");
  CHECK(str(labels.at("com.docker.compose.image")) == "sha256:1");
  CHECK(str(labels.at("com.docker.compose.project.config_files")) == "/p/shop/compose.yaml");
}

TEST_CASE("mounts: what a short line can say goes as one, the rest as mounts") {
  CHECK(host("volumes: [\"./a:/b:ro,z\", \"data:/d\", /anon]", "Binds", "volumes: {data: }") ==
        R"(["/p/shop/a:/b:ro,z","shop_data:/d:rw","0123:/anon:rw"])");
  CHECK(host("tty: true", "Binds") == R"(["0123:/anon:rw"])");
  CHECK(host("volumes: [{type: bind, source: /x/, target: /y}]", "Binds") ==
        R"(["/x/:/y:rw","0123:/anon:rw"])");
  CHECK(host("volumes: [{type: bind, source: /x, target: /y, bind: {create_host_path: false}}]", "Mounts") ==
        R"([{"Type":"bind","Source":"/x","Target":"/y","ReadOnly":false}])");
  CHECK(host("volumes: [{type: tmpfs, target: /t, tmpfs: {size: 1m}}]", "Mounts")
            .find(R"("SizeBytes":1048576)") != std::string::npos);
  CHECK(host("secrets: [f]", "Mounts", "secrets: {f: {file: ./f.txt}}") ==
        R"([{"Type":"bind","Source":"/p/shop/f.txt","Target":"/run/secrets/f","ReadOnly":true}])");
}

TEST_CASE("limits, ports, restarts and shared namespaces") {
  CHECK(host("deploy: {resources: {limits: {cpus: \"0.25\", memory: 64m}}}", "NanoCpus") == "250000000");
  CHECK(host("mem_limit: 64m", "Memory") == "67108864");
  CHECK(host("ports: [\"127.0.0.1:8080:80\", \"53:53/udp\"]", "PortBindings") ==
        R"({"80/tcp":[{"HostIp":"127.0.0.1","HostPort":"8080"}],"53/udp":[{"HostIp":"","HostPort":"53"}]})");
  CHECK(host("restart: \"on-failure:3\"", "RestartPolicy") ==
        R"({"Name":"on-failure","MaximumRetryCount":3})");
  CHECK(host("deploy: {restart_policy: {condition: any}}", "RestartPolicy") ==
        R"({"Name":"always","MaximumRetryCount":0})");
  CHECK(host("tty: true", "RestartPolicy") == R"({"Name":"no","MaximumRetryCount":0})");
  CHECK(host("network_mode: \"service:o\"}, o: {image: b", "NetworkMode", "",
             {{"o", {{"ID", "shop-o-1"}}}}) == R"("container:ID")");
  CHECK(host("extra_hosts: [\"a:1.1.1.1\"]", "ExtraHosts") == R"(["a:1.1.1.1"])");
}

TEST_CASE("GPUs, CDI devices, links and unconfined system paths") {
  CHECK(host("deploy: {resources: {reservations: {devices: [{capabilities: [gpu]}]}}}", "DeviceRequests") ==
        R"([{"Driver":"","Count":-1,"DeviceIDs":[],"Capabilities":[["gpu"]],"Options":{}}])");
  CHECK(host("devices: [example.org/gpu=all]", "DeviceRequests") ==
        R"([{"Driver":"cdi","DeviceIDs":["example.org/gpu=all"]}])");
  CHECK(host("network_mode: bridge, links: [\"o:db\"]}, o: {image: b", "Links", "",
             {{"o", {{"ID", "shop-o-1"}}}}) == R"(["shop-o-1:db","shop-o-1:o-1","shop-o-1:shop-o-1"])");
  CHECK(host("security_opt: [systempaths=unconfined]", "MaskedPaths") == "[]");
}

TEST_CASE("the network with the highest priority is the container's own; all carry its names") {
  const JsonObject body = request("networks: {a: , b: {priority: 5, aliases: [x], ipv4_address: 10.0.0.5}}",
                                  "networks: {a: , b: }");
  CHECK(str(body.at("HostConfig").at("NetworkMode")) == "shop_b");
  CHECK(dump(body.at("NetworkingConfig").at("EndpointsConfig").at("shop_b")) ==
        R"({"Aliases":["shop-s-1","s","x"],"IPAMConfig":{"IPv4Address":"10.0.0.5"}})");
}

TEST_CASE("networks and volumes are asked for under the project's name") {
  const auto project = project_of(
      "services: {s: {image: b, volumes: [\"d:/d\"]}}\nvolumes: {d: {driver_opts: {size: 1}}}\nnetworks: "
      "{default: {internal: true}}\n");
  CHECK(dump(network_request(*project, "default", digest))
            .starts_with(
                R"({"Name":"shop_default","Options":{},"Labels":{"com.docker.compose.project":"shop")"));
  CHECK(dump(volume_request(*project, "d", digest))
            .starts_with(R"({"Name":"shop_d","DriverOpts":{"size":"1"})"));
}

TEST_CASE("secrets from variables and configs with content are put into the container") {
  const auto project = project_of(
      "services: {s: {image: b, secrets: [e], configs: [{source: c, target: /etc/c, mode: 0400}]}}\n"
      "secrets: {e: {environment: SE}}\nconfigs: {c: {content: hi}}\n",
      {{"SE", "secret"}});
  const auto files = placed_files(*project, *project->section("services").find("s"));
  REQUIRE(files);
  REQUIRE(files->size() == 2);
  CHECK((*files)[0].path == "/run/secrets/e");
  CHECK((*files)[0].content == "secret");
  CHECK((*files)[1].mode == 0400);
  const std::string archive = archive_of(*files);
  CHECK(archive.size() == 6 * 512);
  CHECK(archive.starts_with("run/secrets/e"));
  CHECK(archive.substr(512, 6) == "secret");
  const std::string deep = "/" + std::string(60, 'a') + "/" + std::string(60, 'b');
  const std::string long_named = archive_of({{.path = deep, .content = "hi"}});
  CHECK(long_named.size() == 6 * 512);
  CHECK(long_named.substr(512, 122) == deep.substr(1) + '\0');
}

static Container one(int number, const std::string& hash, const std::string& image = "i") {
  Container out;
  out.number = number;
  out.hash = hash;
  out.image_id = image;
  out.version = "2.40.3";
  return out;
}
static std::string told(const Changes& changes) {
  std::string out;
  for (const auto& [sign, list] :
       {std::pair('=', &changes.keep), std::pair('~', &changes.recreate), std::pair('-', &changes.remove)}) {
    for (const Container& container : *list) out += sign + std::to_string(container.number) + " ";
  }
  for (const int number : changes.create) out += "+" + std::to_string(number) + " ";
  return out;
}

TEST_CASE("only what changed is made anew; new ones get the next number, and outdated ones go first") {
  const Target two{2, "new", "new5", "i"};
  CHECK(told(changes_of({}, two)) == "+1 +2 ");
  CHECK(told(changes_of({one(1, "new"), one(2, "old")}, two)) == "=1 ~2 ");
  CHECK(told(changes_of({one(1, "new"), one(2, "new", "other")}, two)) == "=1 ~2 ");
  CHECK(told(changes_of({one(2, "new"), one(3, "new")}, {3, "new", "", "i"})) == "=2 =3 +4 ");
  CHECK(told(changes_of({one(1, "old"), one(2, "new"), one(3, "new"), one(4, "new")}, two)) ==
        "=2 =3 -4 -1 ");
  CHECK(told(changes_of({one(1, "old")}, {1, "new", "", "i", Recreate::kNever})) == "=1 ");
  CHECK(told(changes_of({one(1, "new")}, {1, "new", "", "i", Recreate::kAlways})) == "~1 ");
  CHECK(told(changes_of({one(1, "0.5")}, {1, "new", "", "i", Recreate::kIfChanged, "0.5"})) == "=1 ");
  Container newer = one(1, "new5");
  newer.version = "5.1.0";
  CHECK(told(changes_of({newer}, {1, "new", "new5", "i"})) == "=1 ");
}

}  // namespace panal::compose
