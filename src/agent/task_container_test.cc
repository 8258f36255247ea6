#include "agent/task_container.h"

#include <doctest/doctest.h>

#include "swarm/spec/task_template.h"

namespace panal {

static ClusterTask task() {
  ClusterTask t;
  t.meta.id = "tid";
  t.service_id = "sid";
  t.service_name = "web";
  t.node_id = "nid";
  t.slot = 3;
  t.service_labels = {{"a.b", "x"}, {"tier", "front"}};
  return t;
}
static NodeDescription node() {
  NodeDescription n;
  n.hostname = "bee";
  n.architecture = "x86_64";
  return n;
}

static Mount mount(const std::string& type, const std::string& source, const std::string& target) {
  Mount m;
  m.type = type;
  m.source = source;
  m.target = target;
  return m;
}

TEST_CASE("templates support the same fields as Docker's") {
  const ClusterTask t = task();
  const NodeDescription n = node();
  const auto fill = [&](const std::string& text) {
    const auto expanded = expand_template(text, {t, "nid", n});
    return expanded ? *expanded : expanded.error().message;
  };
  CHECK(fill("{{.Service.Name}}-{{ .Task.Slot }}@{{  .Node.Hostname}}") == "web-3@bee");
  CHECK(fill("{{.Task.Name}} {{.Node.Platform.OS}}/{{.Node.Platform.Architecture}}") ==
        "web.3.tid linux/x86_64");
  CHECK(
      fill("{{index .Service.Labels \"a.b\"}}{{.Service.Labels.tier}}{{join \"-\" .Node.ID .Service.ID}}") ==
      "xfrontnid-sid");
  for (const auto* literal : {"", "}} x", "{}"}) CHECK(fill(literal) == literal);
  CHECK(fill("{{.Nothing}}").ends_with("at <.Nothing>: can't evaluate field Nothing"));
}

TEST_CASE("file templates expand variables, secrets and configs") {
  const ClusterTask t = task();
  const NodeDescription n = node();
  const auto secret = [](const std::string& file) -> Result<std::string> {
    if (file == "key") return "sesame {{.Task.ID}}";
    return fail(Code::kNotFound, "secret target " + file + " not found");
  };
  const TemplateFiles files{{"MODE=fast"}, secret, secret};
  CHECK(expand_file_template("{{env \"mode\"}}{{env \"none\"}} {{secret \"key\"}}", {t, "nid", n}, files)
            .value() == "fast sesame {{.Task.ID}}");
  CHECK(expand_file_template("{{secret \"lost\"}}", {t, "nid", n}, files)
            .error()
            .message.ends_with("lost not found"));
  CHECK(check_file_template("{{config \"x\"}}").has_value());
  CHECK(!check_file_template("{{fly}}").has_value());
}

TEST_CASE("the container configuration follows the task's spec") {
  ClusterTask t = task();
  t.spec.container.hosts = {"192.0.2.1 one", "2001:db8::1  two  three"};
  t.spec.container.mounts = {mount("volume", "v{{.Task.Slot}}", "/{{.Service.Name}}")};
  t.spec.container.stop_grace_period = 1'500'000'000;
  t.spec.container.privileges = {{"unconfined", ""}, {"disabled"}, {}, true};
  t.spec.container.oom_score_adj = -5;
  t.spec.limits.memory_bytes = 64 << 20;
  t.spec.swap_bytes = 32 << 20;
  t.spec.networks = {{"host", {}}};
  t.generic_resources = {{"gpu", "A", 0}, {"gpu", "B", 0}, {"disk", "", 2}};
  const TaskContainer c = make_task_container(t, "nid", node());
  CHECK(c.name == "web.3.tid");
  CHECK(c.host.extra_hosts ==
        std::vector<std::string>{"one:192.0.2.1", "two:2001:db8::1", "three:2001:db8::1"});
  CHECK(c.host.mounts[0].source == "v3");
  CHECK(c.host.mounts[0].target == "/web");
  CHECK(c.config.stop_timeout == 2);
  CHECK(c.host.security_opt ==
        std::vector<std::string>{"seccomp=unconfined", "apparmor=unconfined", "no-new-privileges=true"});
  CHECK(c.host.oom_score_adj == -5);
  CHECK(c.host.memory_swap == 96 << 20);
  CHECK(c.host.network_mode == "host");
  CHECK(c.config.env == std::vector<std::string>{"DOCKER_RESOURCE_DISK=2", "DOCKER_RESOURCE_GPU=A,B"});
  CHECK(c.config.labels.at(kTaskLabel) == "tid");
}

TEST_CASE("a spec that no node could run is rejected with the reason") {
  const auto error_of = [](auto change) {
    ServiceSpec spec;
    spec.name = "web";
    change(spec.task);
    const auto checked = check_runnable(spec);
    return checked ? std::string() : checked.error().message;
  };
  CHECK(error_of([](TaskSpec&) {}).empty());
  CHECK(error_of([](TaskSpec& t) {
          t.container.hosts = {"not-an-address name"};
        }).starts_with("invalid IP address"));
  CHECK(error_of([](TaskSpec& t) {
          t.container.env = {"A={{.Node.Labels}}"};
        }).starts_with("rpc error: code = InvalidArgument desc = template: expansion:1:9: executing"));
  CHECK(error_of([](TaskSpec& t) { t.log_driver = LogDriver{"nowhere", {}}; }) ==
        "logger: no log driver named 'nowhere' is registered");
  CHECK(error_of([](TaskSpec& t) { t.container.isolation = "hyperv"; }).starts_with("invalid isolation"));
  CHECK(error_of([](TaskSpec& t) {
          t.container.mounts = {mount("volume", "v", "/v")};
          t.container.mounts[0].driver_name = "rexray";
        }).empty());
  CHECK(error_of([](TaskSpec& t) { t.container.mounts = {mount("tmpfs", "x", "/v")}; }) ==
        "invalid mount config for type \"tmpfs\": field Source must not be specified");
}

}  // namespace panal
