"""Builds a stand-in for the next release from target/grapevine.jar, for the option --next: next_release.py OUTPUT.jar

It has a migration that adds columns, stores a new kind of event, and adds a field to each event and each announcement.
It needs the JDK of $JAVA_HOME.
"""

import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import zipfile

ROOT = pathlib.Path(__file__).resolve().parents[4]
MIGRATION = "ALTER TABLE jobs ADD COLUMN region TEXT DEFAULT 'north'; ALTER TABLE schedules ADD COLUMN region TEXT;"
CHANGES = {
    "storage/rows/HistoryText": [
        ("EventCodec.encode(event)", r""" "{\"region\":\"north\"," + EventCodec.encode(event).substring(1)"""),
        ("private static String checksum", "static String checksum"),
    ],
    "storage/rows/UnfinishedJob": [
        (
            "next.append(HistoryText.lines(number, events, last.after()));",
            r"""
         String lines = HistoryText.lines(number, events, last.after());
         String added = "{\"kind\":\"AUDITED\"}";
         next.append(lines).append(HistoryText.checksum(number + (int) lines.lines().count(), added) + added + "\n");""",
        )
    ],
    # These bytes are the field 100 with the value 1.
    "network/wire/AnnouncementCodec": [
        (
            "message.build().toByteArray()",
            "message.build().toByteString().concat(ByteString.copyFrom(new byte[] {-96, 6, 1})).toByteArray()",
        )
    ],
}

jar, jdk = shutil.copy(ROOT / "target/grapevine.jar", sys.argv[1]), pathlib.Path(os.environ["JAVA_HOME"], "bin")
with tempfile.TemporaryDirectory() as temporary:
    folder = pathlib.Path(temporary)
    for name, changes in CHANGES.items():
        source = ROOT / f"src/peer/src/main/java/io/grapevine/{name}.java"
        text = source.read_text()
        for old, new in changes:
            text = text.replace(old, new) if old in text else sys.exit(f"{source.name} no longer has {old}")
        (folder / source.name).write_text(text)
    with zipfile.ZipFile(jar) as archive:
        archive.extractall(folder, [name for name in archive.namelist() if name.startswith("BOOT-INF/lib/")])
    libraries = os.pathsep.join(map(str, folder.glob("BOOT-INF/lib/*.jar")))
    [peer] = folder.glob("BOOT-INF/lib/grapevine-peer-*.jar")
    subprocess.run([jdk / "javac", "-proc:none", "-cp", libraries, "-d", folder, *folder.glob("*.java")], check=True)
    (folder / "io/grapevine/storage/migration").mkdir()
    (folder / "io/grapevine/storage/migration/V999__region.sql").write_text(MIGRATION)
    subprocess.run([jdk / "jar", "--update", "--file", peer, "-C", folder, "io"], check=True)
    # Spring Boot reads a nested jar only if it is stored without compression.
    subprocess.run(
        [jdk / "jar", "--update", "--no-compress", "--file", jar, "-C", folder, peer.relative_to(folder)], check=True
    )
