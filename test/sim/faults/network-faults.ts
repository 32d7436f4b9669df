import type { Fault } from "./fault.ts";

/** What happens between machines. */
export const networkFaults: readonly Fault[] = [
  {
    name: "partition",
    weight: 8,
    strike({ chance, machines, weather }, machine, pass) {
      const side = machines.filter((other) => other === machine || chance.holds(0.3));
      const rest = machines.filter((other) => !side.includes(other));
      const ways = side.flatMap(({ name: one }) =>
        rest.flatMap(({ name: other }) => [[one, other] as const, [other, one] as const]),
      );
      for (const [from, to] of ways) weather.cut(from, to);
      pass(500, 40_000, () => {
        for (const [from, to] of ways) weather.mend(from, to);
      });
    },
  },
  {
    name: "one way cut",
    weight: 5,
    strike({ chance, machines, weather }, { name: from }, pass) {
      const { name: to } = chance.pick(machines);
      weather.cut(from, to);
      pass(500, 40_000, () => weather.mend(from, to));
    },
  },
  {
    name: "behind NAT",
    weight: 4,
    strike({ chance, machines, network }, machine, pass) {
      const hidden = machines.filter((other) => other === machine || chance.holds(0.5));
      const separate = (isSeparated: boolean): void => {
        for (const { name: one } of hidden) {
          for (const { name: other } of hidden) network.separate(one, other, isSeparated);
        }
      };
      separate(true);
      pass(2_000, 60_000, () => separate(false));
    },
  },
  {
    name: "slow way",
    weight: 5,
    strike({ chance, machines, weather }, { name: from }, pass) {
      const { name: to } = chance.pick(machines);
      weather.slow(from, to, 10 * 10 ** (chance.float() * 2.5));
      pass(500, 40_000, () => weather.mend(from, to));
    },
  },
  {
    name: "storm",
    weight: 3,
    strike({ chance, weather: { mishaps } }, _machine, pass) {
      mishaps.reset = chance.float() * 0.02;
      mishaps.lost = chance.holds(0.5) ? chance.float() * 0.1 : 0;
      mishaps.repeated = chance.float() * 0.1;
      pass(500, 20_000, () => Object.assign(mishaps, { reset: 0, lost: 0, repeated: 0 }));
    },
  },
  {
    name: "disorder",
    weight: 3,
    strike({ chance, weather: { mishaps } }, _machine, pass) {
      mishaps.overtaken = chance.float() * 0.3;
      pass(500, 20_000, () => Object.assign(mishaps, { overtaken: 0 }));
    },
  },
  {
    name: "address changed",
    weight: 1,
    strike: ({ network }, machine) => network.move(machine.name),
  },
];
