// The members of a Raft cluster on a circle, with arrows between them.
import type { JSX } from "preact";

export interface RingMember {
  readonly name: string;
  /** Inside its circle. */
  readonly symbol: string;
  readonly caption: string;
  readonly tone: string;
  readonly isEmphasized: boolean;
}

export interface RingArrow {
  readonly from: string;
  readonly to: string;
  readonly tone: string;
  readonly isDashed?: boolean;
}

const ringRadius = 100;
const memberRadius = 26;
const gap = memberRadius + 7;

export function Ring({ members, arrows }: { readonly members: readonly RingMember[]; readonly arrows: readonly RingArrow[] }): JSX.Element {
  const positionOf = (member: string): { x: number; y: number } => {
    const angle = (2 * Math.PI * members.findIndex(({ name }) => name === member)) / members.length;
    return { x: ringRadius * Math.sin(angle), y: -ringRadius * Math.cos(angle) };
  };
  const height = 240 + Math.max(0, ...members.map(({ name }) => positionOf(name).y));
  return (
    <svg
      class="raft-ring"
      viewBox={`-180 -170 360 ${height}`}
      role="img"
      aria-label={members.map(({ name, caption }) => `${name}: ${caption}`).join(", ")}
    >
      {arrows.map(({ from, to, tone, isDashed }) => {
        const [start, end] = [positionOf(from), positionOf(to)];
        const tip = Math.hypot(end.x - start.x, end.y - start.y) - gap;
        const degrees = (Math.atan2(end.y - start.y, end.x - start.x) * 180) / Math.PI;
        return (
          <g key={`${from} ${to}`} data-tone={tone} transform={`translate(${start.x} ${start.y}) rotate(${degrees}) translate(0 6)`}>
            <line x1={gap} x2={tip - 8} stroke-dasharray={isDashed ? "4 4" : "none"} />
            <path d={`M${tip} 0l-10 -5v10z`} />
          </g>
        );
      })}
      {members.map(({ name, symbol, caption, tone, isEmphasized }) => {
        const { x, y } = positionOf(name);
        const labelY = y < 0 ? -memberRadius - 26 : memberRadius + 19;
        return (
          <g key={name} data-tone={tone} transform={`translate(${x} ${y})`}>
            <circle r={memberRadius} stroke-width={isEmphasized ? 5 : 1.5} />
            <text class="raft-symbol" y={7}>
              {symbol}
            </text>
            <text y={labelY} font-weight="600">
              {name}
            </text>
            <text y={labelY + 16}>{caption}</text>
          </g>
        );
      })}
    </svg>
  );
}
