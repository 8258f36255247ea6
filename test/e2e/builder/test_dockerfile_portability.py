"""The owner of a WORKDIR, and Dockerfiles that were written on Windows."""


import test_build


class PortabilityTest(test_build.BuildCase):
    def test_a_working_folder_is_its_users(self):
        users = "RUN echo app:x:1234:1234::/:/bin/sh >> /etc/passwd; echo app:x:1234: >> /etc/group; mkdir /old\n"
        self.build("FROM alpine\n" + users + "WORKDIR /srv/app\n").check()
        self.build("FROM alpine\n" + users + "USER app\nWORKDIR /srv/app\nRUN touch mine\nWORKDIR /old\nUSER 77:app\nWORKDIR /seven\nUSER nosuch\nWORKDIR /root/none\n").check()
        out = self.docker("run", "--rm", "-u", "0", "built", "stat", "-c", "%u:%g %a %n", "/srv/app", "/srv/app/mine", "/old", "/seven", "/root/none").check().out
        self.assertEqual(out.splitlines(), ["1234:1234 755 /srv/app", "1234:1234 644 /srv/app/mine", "0:0 755 /old", "77:1234 755 /seven", "0:0 755 /root/none"])
        self.assertEqual(self.build().check().out.count(" ---> Using cache"), 9)

    def test_files_of_windows(self):
        text = "FROM alpine\r\nRUN <<EOT\r\nset -e\r\necho Grüße > /out\r\nEOT\r\nCOPY <<greet /etc/\r\nhi\r\ngreet\r\n"
        for encoding in ("utf-8", "utf-16"):
            with self.subTest(encoding):
                self.build(text.encode(encoding)).check()
                self.assertEqual(self.run_built("cat", "/out", "/etc/greet").out, "Grüße\nhi\n")
        self.assertFails(self.build(text.encode("utf-16-le")), "Dockerfile: the file is UTF-16 without a byte order mark: save it as UTF-8")
