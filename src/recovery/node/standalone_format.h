// The text of BackupNode::containers. It embeds the records of the node's database. The JSON keys are frozen.
// The leader adds the key of recovery/state/project_files.h.
#pragma once
#include "model/certificates_json.h"
#include "model/container_record_json.h"
#include "model/network_json.h"
#include "model/volume_json.h"

namespace panal {

struct StandaloneImage {
  std::string reference, id;         // as in the container's record
  std::vector<std::string> digests;  // "NAME@DIGEST"; empty if no registry has it
  std::string platform;              // empty for the machine's own
  bool has_reference = false;        // The reference still named this image.
};

struct StandaloneContainer {
  Container record;
  std::vector<StandaloneImage> images;    // its own, and then those that it mounts
  std::vector<std::string> empty_mounts;  // the destinations of those that had no files
  std::string physical_network;           // one on which other machines see its address
  bool lacks_setup_files = false;
};

struct StandaloneState {
  std::vector<StandaloneContainer> containers;
  std::vector<Network> networks;
  std::map<std::string, Volume> volumes;  // those that the containers mount
  IngressSettings ingress;
  std::optional<CertificateIssuer> issuer;
  std::vector<HostCertificate> certificates;
  std::map<std::string, StandaloneImage> rollback_images;  // by "PROJECT/SERVICE"
};

template <class A>
void fields(A& a, StandaloneImage& i) {
  a("Reference", i.reference);
  a("ID", i.id);
  a.opt("Digests", i.digests);
  a.opt("Platform", i.platform);
  a.opt("HasReference", i.has_reference);
}
template <class A>
void fields(A& a, StandaloneContainer& c) {
  a("Record", c.record);
  a("Images", c.images);
  a.opt("EmptyMounts", c.empty_mounts);
  a.opt("SetupFiles", c.lacks_setup_files);
  a.opt("PhysicalNetwork", c.physical_network);
}
template <class A>
void fields(A& a, StandaloneState& s) {
  a("Containers", s.containers);
  a("Networks", s.networks);
  a("Volumes", s.volumes);
  a("Ingress", s.ingress);
  a("Issuer", s.issuer);
  a("Certificates", s.certificates);
  a.opt("RollbackImages", s.rollback_images);
}

}  // namespace panal
