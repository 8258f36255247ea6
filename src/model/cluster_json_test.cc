#include "model/cluster_json.h"

#include <doctest/doctest.h>

namespace panal {

TEST_CASE("a task spec survives a JSON round trip") {
  const char* kSpecs[] = {
      R"({"ContainerSpec":{"Image":"i","Privileges":{"Seccomp":{"Mode":"custom","Profile":"e30="},"AppArmor":{"Mode":"disabled"},"SELinuxContext":{"Disable":true},"NoNewPrivileges":true},"OomScoreAdj":-7}})",
      R"({"Resources":{"Limits":{},"Reservations":{"GenericResources":[{"DiscreteResourceSpec":{"Kind":"gpu","Value":2}}]},"SwapBytes":0,"MemorySwappiness":0}})",
      R"({"Resources":{"Limits":{"NanoCPUs":5}}})",
      R"({"Networks":[{"Target":"n","Aliases":["a"],"DriverOpts":{"k":"v"}}]})",
  };
  for (const char* text : kSpecs) {
    const Json input = parse_json(text).value();
    const auto spec = from_json<TaskSpec>(input);
    REQUIRE_MESSAGE(spec.has_value(), std::string(text));
    const Json encoded = to_json(*spec);
    for (const auto& section : input.get_object()) {
      const Json& decoded = encoded.get_object().at(section.key());
      if (section.key() != "ContainerSpec") CHECK(dump(decoded) == dump(section.value()));
    }
    CHECK(*from_json<TaskSpec>(encoded) == *spec);
  }
}

TEST_CASE("encoding a secret does not invalidate a view of its data") {
  const SecretObject secret{.data = std::string(100, 'x')};
  const void* const buffer = secret.data.data();
  CHECK(decode_json<SecretObject>(encode_json(secret))->data == secret.data);
  CHECK(static_cast<const void*>(secret.data.data()) == buffer);
}

TEST_CASE("empty limits are preserved but do not change the task spec") {
  const auto spec = decode_json<TaskSpec>(R"({"Resources":{"Limits":{},"Reservations":{}}})").value();
  CHECK(spec == TaskSpec{});
  CHECK(dump(to_json(spec).at("Resources")) == R"({"Limits":{},"Reservations":{}})");
}

TEST_CASE("an unsupported field is rejected by name, even if it is empty") {
  const auto error_of = [](const char* text) {
    const auto read = decode_json<ServiceSpec>(text);
    return read ? std::string() : read.error().message;
  };
  CHECK(error_of(R"({"TaskTemplate":{"ContainerSpec":{"Privileges":{"CredentialSpec":{}}}}})")
            .starts_with("TaskTemplate.ContainerSpec.Privileges.CredentialSpec is not supported yet"));
  CHECK(error_of(R"({"TaskTemplate":{"ContainerSpec":{"Privileges":{"SELinuxContext":{"User":"u"}}}}})")
            .contains("SELinuxContext.User is not supported yet"));
  CHECK(error_of(R"({"TaskTemplate":{"ContainerSpec":{"Configs":[{"Runtime":{}}]}}})")
            .contains("Runtime is not supported yet"));
  CHECK(
      error_of(
          R"({"TaskTemplate":{"ContainerSpec":{"Privileges":{"CredentialSpec":null,"SELinuxContext":null}}}})")
          .empty());
}

TEST_CASE("an unknown or empty enum value is decoded, and is encoded unchanged") {
  const auto spec = decode_json<ServiceSpec>(R"({"UpdateConfig":{"Order":"sideways","FailureAction":""}})");
  REQUIRE(spec.has_value());
  CHECK(spec->update->order.is_unknown());
  CHECK(spec->update->order != UpdateOrder::kStartFirst);
  CHECK(!spec->update->failure_action.is_set());
  CHECK(spec->task.restart.condition == RestartCondition::kAny);

  const Json encoded = to_json(*spec).at("UpdateConfig");
  CHECK(str(encoded.at("Order")) == "sideways");
  CHECK(str(encoded.at("FailureAction")).empty());
}

}  // namespace panal
