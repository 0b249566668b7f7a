"""What the course adds to the web UI's server, and the static site that publishes it.

The server (``orchestrator.web``) imports nothing from here: the command ``web`` passes it the
routes. In reading order:

``routes``       everything that the command passes to the server;
``generated``    the routes of stories, variants, exercises and the sandbox's files;
``assets``       the generators of those files, and the download of Pyodide;
``sandbox``      the sandbox on the server, which computes in a ``sandbox_worker``;
``static_site``  the web UI as a directory that any web server can publish;
``site_files``   the replacement of an earlier export of that directory;
``manual``       the manual that is published with it.

Part: the course.
"""
