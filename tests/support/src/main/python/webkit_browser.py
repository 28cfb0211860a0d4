#!/usr/bin/python3
"""A minimal WebKitGTK browser: webkit_browser.py PROFILE [URL]. Without a URL, WebKitWebDriver controls it.

It replaces WebKit's MiniBrowser, which browses privately under WebDriver: there, nothing survives a restart.
"""

import os
import sys

import gi  # type: ignore[import-not-found, import-untyped]

profile, *urls = sys.argv[1:]
# Without these, GTK starts daemons that outlive the browser, and WebKit emulates a GPU.
os.environ.update(
    DBUS_SESSION_BUS_ADDRESS="disabled:",
    GSETTINGS_BACKEND="memory",
    NO_AT_BRIDGE="1",
    WEBKIT_DISABLE_COMPOSITING_MODE="1",
)
gi.require_versions({"Gtk": "3.0", "WebKit2": "4.1"})
from gi.repository import Gtk, WebKit2  # type: ignore[import-not-found, import-untyped]

storage = WebKit2.WebsiteDataManager(base_data_directory=f"{profile}/data", base_cache_directory=f"{profile}/cache")
storage.set_network_proxy_settings(WebKit2.NetworkProxyMode.NO_PROXY, None)
context = WebKit2.WebContext(website_data_manager=storage, process_swap_on_cross_site_navigation_enabled=True)


def open_window() -> WebKit2.WebView:
    view = WebKit2.WebView(web_context=context, is_controlled_by_automation=not urls)
    view.get_settings().set_enable_write_console_messages_to_stdout(True)
    window = Gtk.Window(child=view, default_width=1280, default_height=820)
    view.connect("close", lambda _: window.destroy())
    window.show_all()
    return view


def automate(_context: WebKit2.WebContext, session: WebKit2.AutomationSession) -> None:
    session.set_application_info(WebKit2.ApplicationInfo())
    session.connect("create-web-view", lambda _: open_window())
    session.connect("will-close", lambda _: Gtk.main_quit())


if urls:
    open_window().load_uri(urls[0])
else:
    context.set_automation_allowed(True)
    context.connect("automation-started", automate)
Gtk.main()
