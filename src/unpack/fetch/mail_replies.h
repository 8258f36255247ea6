// Follows the replies of an SMTP server (RFC 5321, section 4.2) to find the one that has ended the delivery.
// libcurl's errors omit its text.
#pragma once
#include <string>
#include <string_view>

namespace panal {

class MailReplies {
 public:
  // `line` has no line ending.
  void add(std::string_view line);
  // The code and the text on one line. It is empty if the exchange went on after the last negative reply.
  const std::string& rejection() const { return rejection_; }
  // Whether the server has read the mail, and refused it permanently.
  bool is_content_refused() const { return has_read_content_ && rejection_.starts_with('5'); }

 private:
  std::string rejection_;
  bool is_complete_ = false;  // The rejection's last line has arrived.
  bool has_read_content_ = false;
};

}  // namespace panal
