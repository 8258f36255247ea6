// The stored JSON encoding of model/task_devices.h. Include this header only in .cc files.
#pragma once
#include "model/container_json.h"
#include "model/task_devices.h"

namespace panal {

template <class A>
void fields(A& a, GpuRequest& g) {
  a.opt("Driver", g.driver);
  a.opt("Count", g.count);
  a.opt("IDs", g.ids);
}
template <class A>
void fields(A& a, TaskDevices& d) {
  a.opt("Paths", d.paths);
  a.opt("CDI", d.cdi_names);
  a.opt("GPUs", d.gpus);
  a.opt("CgroupRules", d.cgroup_rules);
  a.opt("Privileged", d.privileged);
}
template <class A>
void fields(A& a, NamedDevice& d) {
  a("Name", d.name);
  a.opt("Units", d.units);
  a.opt("GPU", d.is_gpu);
}
template <class A>
void fields(A& a, DeviceOffer& o) {
  a.opt("Allowed", o.patterns);
  a.opt("Devices", o.devices);
  a.opt("CgroupRules", o.cgroup_rules);
  a.opt("Privileged", o.privileged);
}

}  // namespace panal
