#include "unpack/fetch/mail_replies.h"

#include <doctest/doctest.h>

#include <initializer_list>

namespace panal {

static MailReplies read_mail_replies(std::initializer_list<std::string_view> lines) {
  MailReplies replies;
  for (const std::string_view line : lines) replies.add(line);
  return replies;
}

TEST_CASE("mail replies: the rejection is the reply that has ended the delivery") {
  const MailReplies login = read_mail_replies({"220 mail", "534-Use an app", "534 password", "221 Bye"});
  CHECK(login.rejection() == "534 Use an app password");
  CHECK(!login.is_content_refused());
  CHECK(read_mail_replies({"550 No such user", "421 Closing"}).rejection() == "550 No such user");
  CHECK(read_mail_replies({"502 Use HELO", "250 mail", "", "5"}).rejection().empty());
  CHECK(read_mail_replies({"354 Go on", "554"}).is_content_refused());
  CHECK(!read_mail_replies({"354 Go on", "451 Try later"}).is_content_refused());
}

}  // namespace panal
