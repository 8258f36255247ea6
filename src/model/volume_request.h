// The request that creates a volume.
#pragma once
#include <map>
#include <string>

namespace panal {

struct VolumeCreateRequest {
  std::string name, driver;
  std::map<std::string, std::string> options, labels;
};
template <class A>
void fields(A& a, VolumeCreateRequest& request) {
  a("Name", request.name);
  a("Driver", request.driver);
  a("DriverOpts", request.options);
  a("Labels", request.labels);
  a.reject("ClusterVolumeSpec");
}

}  // namespace panal
