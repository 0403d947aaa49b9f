// The arguments of a call, laid out. They are not parsed: half of them may still be missing, and long numbers keep their digits.

const parts = /"(?:[^"\\]|\\.)*"?|\{\s*\}|\[\s*\]|[{}[\],:]|\s+/gs;
const deepest = 20;   // what lies deeper stands no further to the right

export function layOut(json) {
  let depth = 0;
  const line = step => {
    depth += step;
    return `\n${"  ".repeat(Math.max(0, Math.min(depth, deepest)))}`;
  };
  return json.replace(parts, part => {
    switch (part) {
      case "{": case "[": return part + line(1);
      case "}": case "]": return line(-1) + part;
      case ",": return part + line(0);
      case ":": return ": ";
      default: return part[0] === '"' ? part : part.replace(/\s+/g, "");
    }
  });
}
