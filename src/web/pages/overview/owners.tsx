import { link, withQuery } from "../../api/urls.ts";
import { useOwners } from "../../api/use-owners.ts";
import { Card } from "../../ui/page.tsx";
import { count } from "./numbers.ts";

export function Owners() {
  const owners = useOwners();
  if (owners.length < 2) return null;
  return (
    <Card
      title="Owners"
      isFlush
      actions={<small class="muted">Without deleted tasks, updated every minute</small>}
    >
      <table class="table overview-owners">
        <thead>
          <tr>
            <th>Owner</th>
            <th class="number">Running</th>
            <th class="number">Waiting</th>
            <th class="number">CPU hours</th>
            <th class="number">GPU hours</th>
          </tr>
        </thead>
        <tbody>
          {owners.map(({ name, running, waiting, cpuHours, gpuHours }) => (
            <tr key={name}>
              <td>
                <a
                  class="owner truncate"
                  title={name}
                  href={withQuery(link("tasks"), { owner: name })}
                >
                  {name}
                </a>
              </td>
              <td class="number">{count(running)}</td>
              <td class="number">{count(waiting)}</td>
              <td class="number">{cpuHours.toFixed(2)}</td>
              <td class="number">{gpuHours.toFixed(2)}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </Card>
  );
}
