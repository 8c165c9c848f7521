"""Reports a dump that is overdue. muster-dump cannot do that itself, because it may hang or never start."""
import pathlib
import time

import board

FOLDER = pathlib.Path("/var/backups/postgresql")
SETUP_FINISHED = pathlib.Path("/var/lib/muster-setup.done")
TIMER = pathlib.Path("/etc/systemd/system/timers.target.wants/muster-dump.timer")
HOUR = 3600
DAY = 24 * HOUR


def overdue(age, running, failure):
    """Describes an overdue dump, or returns None. A board that was off gets the time for one attempt."""
    if age <= 2 * DAY or running < 2 * HOUR and not failure:
        return None
    return f"the last one is {int(age // DAY)} days old" + (", and the last attempt was " + failure if failure else "")


def check(running):
    if not SETUP_FINISHED.exists() or not TIMER.exists():
        board.report("dump", None)
        return
    # Databases without rows need no dump.
    times = [file.stat().st_mtime for file in (FOLDER / "newest.sql.gz", FOLDER / "no-rows") if file.exists()]
    failed = FOLDER / "failed"
    failure = failed.read_text(errors="replace").strip() if failed.exists() else ""
    board.report("dump", overdue(time.time() - max(times, default=SETUP_FINISHED.stat().st_mtime), running, failure))
