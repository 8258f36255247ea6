#include "compose/stack/devices.h"

#include "compose/load/project_test.h"

namespace panal::compose {

static Result<DevicePlan> plan_of(Dialect dialect, const std::string& fields, const DeviceOffer& node = {},
                                  const ServiceLabels* current = nullptr) {
  auto project = load_test_project("services: {s: {image: b, " + fields + "}}");
  REQUIRE(project);
  project->dialect = dialect;
  return plan_devices(*project, "s", {node}, current);
}

TEST_CASE("device fields become labels") {
  const auto plan = plan_of(Dialect::kCompose,
                            "devices: ['/dev/a:/dev/b:r', a.com/x=1], gpus: all, privileged: true, "
                            "device_cgroup_rules: ['c 1:3 r']");
  CHECK(plan->labels == ServiceLabels{{"panal.devices", "/dev/a:/dev/b:r a.com/x=1"},
                                      {"panal.gpus", "all"},
                                      {"panal.device-cgroup-rules", "c 1:3 r"},
                                      {"panal.privileged", "yes"}});
  CHECK(plan->warnings.empty());
  CHECK(plan_of(Dialect::kCompose, "gpus: all, deploy: {labels: {panal.gpus: '1'}}")->labels.empty());
  CHECK(plan_of(Dialect::kCompose, "devices: [ttyUSB0]").error().message.starts_with("services.s.devices: "));
}

TEST_CASE("a device field that earlier releases ignored applies once a node allows it") {
  const std::string fields = "devices: [/dev/ttyUSB0]";
  const ServiceLabels applied = {{"panal.devices", "/dev/ttyUSB0"}}, none;
  const DeviceOffer allowing{.patterns = {"/dev/tty*"}};
  CHECK(plan_of(Dialect::kStack, fields)->labels.empty());
  CHECK(plan_of(Dialect::kStack, fields)->warnings.at(0).contains("configure service-devices"));
  CHECK(plan_of(Dialect::kStack, fields, allowing)->labels == applied);
  CHECK(plan_of(Dialect::kStack, fields, allowing)->warnings.empty());
  CHECK(plan_of(Dialect::kStack, fields, allowing, &none)->warnings.at(0).contains("now takes effect"));
  CHECK(plan_of(Dialect::kStack, fields, {}, &applied)->labels == applied);

  const auto reserve = [](const std::string& capability) {
    return "deploy: {resources: {reservations: {devices: [{capabilities: [" + capability + "]}]}}}";
  };
  const DeviceOffer gpus{.patterns = {"nvidia.com/gpu=*"}};
  CHECK(plan_of(Dialect::kCompose, reserve("gpu"))->labels.empty());
  CHECK(plan_of(Dialect::kCompose, reserve("gpu"), gpus)->labels == ServiceLabels{{"panal.gpus", "all"}});
  CHECK(plan_of(Dialect::kCompose, reserve("tpu"), gpus)->warnings.at(0).starts_with("Ignoring unsupported"));
}

}  // namespace panal::compose
