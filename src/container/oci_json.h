// The parts of the OCI configuration that oci_mounts.cc and resources.cc build. Include this header only in
// .cc files.
#pragma once
#include "base/json.h"
#include "container/oci_spec.h"

namespace panal {

template <class T>
JsonArray string_array(const T& list) {
  JsonArray out;
  for (const auto& s : list) out.push_back(Json(std::string_view(s)));
  return out;
}

JsonArray mounts_json(const Container& c, const OciInputs& inputs);
// Returns the "linux.resources" object (runtime-spec config-linux.md). Limits that are not set are omitted.
Json resources_json(const HostConfig& host, bool cgroup_v2, const DeviceNumbers& block_devices = {});

}  // namespace panal
