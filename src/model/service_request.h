// Lets a client edit a service spec as a ServiceSpec, although the daemon may be Docker or another release of
// Panal. Encoding the ServiceSpec itself would drop the members that the model lacks, and add Panal's
// defaults.
#pragma once
#include "base/json.h"
#include "model/cluster.h"

namespace panal {

// Decodes a spec from any daemon, and never fails. It removes the members that it has decoded from `json`, so
// those remain that the model lacks, rejects or declares with another type.
ServiceSpec take_service_spec(Json& json);

// The body of a request that creates or updates a service. It consists of the original spec, with only those
// members replaced whose values in `spec` have changed. An unchanged item of a list keeps its unknown
// members.
//
// A path names a member by its JSON keys and list indexes, as in "TaskTemplate.ContainerSpec.Mounts.0".
class ServiceRequest {
 public:
  // `original` is the service's current spec, or empty for a new service.
  explicit ServiceRequest(JsonObject original = {});

  // Sends a member even if its value is the model's default, or a section even if it is empty. A daemon
  // returns a spec as it was sent, and Docker replaces the tasks if the notation changes. A std::optional
  // needs no call.
  void spell_out(std::string path);
  // Sends a value that the model cannot hold, such as an option that only Docker supports. Null omits the
  // member.
  void set_raw(std::string path, Json value);

  JsonObject body() const;

  ServiceSpec spec;

 private:
  JsonObject original_;
  Json unedited_;  // the encoding of `spec` before any change
  std::vector<std::string> spelled_out_;
  std::map<std::string, Json> raw_members_;  // by path
};

}  // namespace panal
