// The mounts of a container in the OCI configuration. Include this header only in .cc files. oci_mounts.cc
// has the implementation.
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

}  // namespace panal
