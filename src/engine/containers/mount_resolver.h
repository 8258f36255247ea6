// Resolves the mount requests of a new container to its mount points. It creates missing volumes and bind
// sources, but mounts nothing.
#pragma once
#include "engine/containers/container_host.h"
#include "engine/containers/mount_requests.h"
#include "engine/containers/read_api.h"
#include "engine/containers/records.h"
#include "engine/volumes/volumes.h"

namespace panal {

class MountResolver {
 public:
  struct Deps {
    const Images& images;
    Volumes& volumes;
    const Records& records;
  };
  MountResolver(const ContainerHost& host, Deps deps) : host_(host), deps_(deps) {}

  // Fills in `c.mounts`.
  Task<Result<>> resolve(Container& c);
  // Replaces `c.mounts`, which are those that Docker has resolved.
  Task<Result<>> resolve_imported(Container& c);
  // Deletes the anonymous volumes that resolve() has created for a container whose creation has failed.
  Task<void> roll_back(const Container& c);
  Volumes& volumes() const { return deps_.volumes; }

  ReadApi read_api;  // The daemon sets it before it creates containers.

 private:
  Task<Result<>> add_mounts(Container& c, std::vector<MountRequest> requests);
  Result<> inherit(Container& c, const std::vector<MountRequest>& requests) const;
  Task<Result<>> resolve_bind(const MountRequest& request, MountPoint& point) const;
  Task<Result<>> resolve_volume(const Container& c, const MountRequest& request, MountPoint& point);
  Result<> resolve_image(const Container& c, const Mount& mount, MountPoint& point) const;

  const ContainerHost& host_;
  Deps deps_;
};

}  // namespace panal
