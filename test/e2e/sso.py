"""nginx as a service for single sign-on, and as an application with HTTPS and large headers."""

import os

from proxy_client import make_certificate

SESSION = {"Cookie": "session=valid"}
LOGIN = "https://login.example.org/"
# Port 9091 admits the cookie above. It sends any other request to the login page, or rejects it if its path is below /api.
CONFIG = f"""
large_client_header_buffers 4 64k;
server {{
    listen 9091;
    if ($http_x_forwarded_uri ~ ^/api) {{ set $refusal api; }}
    location / {{
        add_header Remote-User $cookie_session always;
        add_header X-Auth-Request $http_x_forwarded_method:$http_x_forwarded_proto://$http_x_forwarded_host$http_x_forwarded_uri always;
        if ($cookie_session = valid) {{ return 200; }}
        if ($refusal) {{ return 401 "sign in first"; }}
        return 302 {LOGIN}?rd=$http_x_forwarded_host$http_x_forwarded_uri;
    }}
}}
server {{
    listen 8443 ssl;
    ssl_certificate /etc/nginx/conf.d/site.pem;
    ssl_certificate_key /etc/nginx/conf.d/site.pem;
    location / {{ add_header X-Copy $http_x_large; return 200 "secure\\n$request"; }}
}}
"""


def sso_mount(parent):
    """Writes the configuration below `parent`, and returns the volume for a container of the image nginx."""
    directory = os.path.join(parent, "sso")
    os.makedirs(directory, exist_ok=True)
    os.rename(make_certificate(directory, "backend")[0], os.path.join(directory, "site.pem"))
    with open(os.path.join(directory, "default.conf"), "w") as file:
        file.write(CONFIG)
    return directory + ":/etc/nginx/conf.d:ro"
