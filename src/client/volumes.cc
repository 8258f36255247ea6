#include "client/volumes.h"

namespace panal::client {

VolumeApi Client::volumes() const { return VolumeApi(*this); }

Result<std::vector<VolumeSummary>> VolumeApi::list(const Filters& filters) const {
  TRY(const Json response, client_.get(Query("/volumes").add_filters(filters).target()));
  return decode_list<VolumeSummary>(response, {"Volumes"});
}

Result<VolumeSummary> VolumeApi::inspect(const std::string& name) const {
  return decode_response<VolumeSummary>(inspect_raw(name));
}

Result<Json> VolumeApi::inspect_raw(const std::string& name) const {
  return client_.get(object_path("volumes", name));
}

Result<VolumeSummary> VolumeApi::create(const JsonObject& request) const {
  return decode_response<VolumeSummary>(client_.post("/volumes/create", request));
}

Result<> VolumeApi::remove(const std::string& name, bool force) const {
  return client_.remove(Query(object_path("volumes", name)).add_flag("force", force).target());
}

Result<PruneReport> VolumeApi::prune(const Filters& filters) const {
  TRY(const Json response, client_.post(Query("/volumes/prune").add_filters(filters).target()));
  return PruneReport::decode(response, "VolumesDeleted");
}

}  // namespace panal::client
