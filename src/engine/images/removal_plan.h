// Decides what `docker rmi` does to one image: which names it removes, and whether it deletes the image. The
// rules and the error messages are Docker's.
#pragma once
#include <string>
#include <vector>

#include "base/result.h"
#include "model/image.h"

namespace panal {

struct ImageUser {
  std::string container;  // empty if no container uses the image
  bool running = false;
};

struct ImageRemovalPlan {
  std::vector<std::string> untag;  // tags and repository digests
  bool deletes_image = false;
};

// `name` is the tag, repository digest or ID by which the client named `image`.
Result<ImageRemovalPlan> plan_image_removal(const Image& image, const std::string& name, bool force,
                                            const ImageUser& user);
// Checks whether a multi-platform image may lose some of its variants. `user` is a container of those.
Result<> check_platform_removal(const std::string& id, size_t tag_count, bool force, const ImageUser& user);

}  // namespace panal
