// The JSON encoding of model/task_options.h. Include this header only in .cc files.
#pragma once
#include <optional>

#include "base/json.h"
#include "base/text.h"
#include "model/task_options.h"

namespace panal {

struct NamedResource {
  std::string kind, value;
};
template <class A>
void fields(A& a, NamedResource& r) {
  a("Kind", r.kind);
  a("Value", r.value);
}
struct DiscreteResource {
  std::string kind;
  int64_t value = 0;
};
template <class A>
void fields(A& a, DiscreteResource& r) {
  a("Kind", r.kind);
  a("Value", r.value);
}
template <class A>
void fields(A& a, GenericResource& r) {
  std::optional<NamedResource> named;
  std::optional<DiscreteResource> discrete;
  if (!A::kReading && !r.name.empty()) named = NamedResource{r.kind, r.name};
  if (!A::kReading && r.name.empty()) discrete = DiscreteResource{r.kind, r.count};
  a.opt("NamedResourceSpec", named);
  a.opt("DiscreteResourceSpec", discrete);
  if (!A::kReading) return;
  if (named) r = {named->kind, named->value, 0};
  if (discrete) r = {discrete->kind, "", discrete->value};
}

template <class A>
void fields(A& a, SeccompOptions& s) {
  std::string profile = base64_encode(s.profile);
  a.opt("Mode", s.mode);
  a.opt("Profile", profile);
  // The API carries the profile in base64. Text that is not valid base64 is taken as the profile itself.
  if (A::kReading) s.profile = base64_decode(profile).value_or(profile);
}
template <class A>
void fields(A& a, AppArmorOptions& s) {
  a.opt("Mode", s.mode);
}
template <class A>
void fields(A& a, SelinuxContext& s) {
  constexpr const char* kReason = "Panal runs containers without SELinux labels";
  a.opt("Disable", s.disable);
  for (const char* name : {"User", "Role", "Type", "Level"}) a.reject(name, kReason);
}
template <class A>
void fields(A& a, Privileges& p) {
  a.opt("Seccomp", p.seccomp);
  a.opt("AppArmor", p.apparmor);
  a.opt("SELinuxContext", p.selinux);
  a.opt("NoNewPrivileges", p.no_new_privileges);
  a.reject("CredentialSpec", "it applies only to Windows");
}

}  // namespace panal
