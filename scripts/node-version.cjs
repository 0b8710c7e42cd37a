// Exits with a clear message on a Node.js that `engines` excludes. It runs before anything else, so its syntax must suit any version.
// The bundler copies the function into each program's entry point.

/** `range` is "^A.B.C || >=D.E.F". */
function requireNode(range) {
  const numberOf = (version) =>
    version
      .match(/\d+/g)
      .slice(0, 3)
      .reduce((sum, part) => sum * 1000 + Number(part), 0);
  const own = numberOf(process.version);
  const allows = (part) => own >= numberOf(part) && (part[0] !== "^" || own < numberOf(part.replace(/\..*/, ".999.999")));
  if (range.split(" || ").some(allows)) return;
  const wanted = range
    .replace(/\^((\d+)\S+)/g, "$1 or a later $2.x")
    .replace(/>=(\S+)/, "$1 or newer")
    .replace(/ \|\| /g, ", or ");
  process.stderr.write(
    `Lenj needs Node.js ${wanted}, but ${process.execPath} is ${process.version}. Install a current release of Node.js.\n`,
  );
  process.exit(1);
}

module.exports = { requireNode };
