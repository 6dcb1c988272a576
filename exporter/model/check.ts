import type { RebootRefusal } from './reboot.ts';

/**
 * How serious a problem is. `unknown` means that the exporter cannot see something that
 * matters, and `info` that no action is needed now.
 */
export type Severity = 'critical' | 'warning' | 'unknown' | 'info';

/**
 * A check whose failure suppresses another check: its ID, or its ID and a label that
 * must be equal in both results.
 */
export type InhibitingCheckReference =
  string | { readonly id: string; readonly equal: string };

/** How a reboot is refused because of a failing health check. */
export interface CheckRebootRefusal extends Pick<RebootRefusal, 'kind' | 'permanent'> {
  /**
   * The nodes that may not reboot: all, the one in the label `node`, or all others. With
   * `chosenByProblem`, each problem lists them as `blocksRebootOf`, and the text describes them
   * for the alert reference.
   */
  readonly nodes: 'all' | 'node' | 'others' | { readonly chosenByProblem: string };
  /**
   * A sentence with the way out, if the problem's command only shows the cause. `{name}` stands
   * for the value of a label.
   */
  readonly wayOut?: string;
}

/** The decision that a failing health check forbids no reboot. */
export interface NoRebootRefusal {
  readonly kind: 'none';
  /** One sentence: why the fault does no harm in a reboot, or which other check refuses. */
  readonly because: string;
}

/**
 * Declares a health check. The alert rules, the alert reference and the validation of
 * exporter.yml are generated from these declarations.
 */
export interface CheckDefinition<Label extends string = string> {
  /** The stable ID. It is also the alert name, the metric label and the settings key. */
  readonly id: string;
  /**
   * Which form of the fault this definition describes, if the check distinguishes several,
   * such as `pair` or `network` for a link that is down. It becomes the label `variant`.
   */
  readonly variant?: string;
  /** The severity of the alert. A check with `info` never fires by default. */
  readonly severity: Severity;
  /** The severity that the page and `check --now` show before the alert fires. */
  readonly pendingSeverity?: Severity;
  /**
   * The severity that the status page and the `check` command show instead of `severity`. It
   * is for faults that may not be real, and does not affect Prometheus.
   */
  readonly statusSeverity?: Severity;
  /** How long the check must fail before it fires. Omitted with severity `info`. */
  readonly forSeconds?: number;
  /**
   * Whether the alert delay starts again as soon as the check passes once, instead of
   * surviving a short recovery. This is for a check that also fails briefly during other
   * faults, whose repetitions must not add up.
   */
  readonly ignoresFlapping?: boolean;
  /**
   * The longest time between two failures, with a passing result between them, for which a
   * pending alert keeps its timer. The default is 90. Unlike `ignoresFlapping`, this affects
   * neither an unknown result nor an alert that has fired. The value at the later failure counts.
   */
  readonly pendingFlapWindowSeconds?: number;
  /**
   * The alert delay that replaces `forSeconds` while a node is out of service, that is, while
   * a check with `isPlannedWork` is failing.
   */
  readonly forSecondsDuringPlannedWork?: number;
  /** A check that hides this one. When its firing alert ends, this one skips its default delay. */
  readonly takesOverFrom?: string;
  /**
   * An older check that fails together with this one. If exporter.yml mutes that problem, and has
   * no entry for this one, this one is muted too.
   */
  readonly isMutedWith?: string;
  /** The check reports that a node is out of service, usually on purpose. */
  readonly isPlannedWork?: boolean;
  /**
   * The check fails as a consequence of an offline node: the one in its label `node`, or any.
   * It is then shown under that node, and waits while the absence is planned. A check that
   * reports the loss of quorum or of a service must not declare this.
   */
  readonly followsAbsenceOf?: 'node' | 'anyNode';
  /** The labels that identify the affected object, the most important one first. */
  readonly labels: readonly Label[];
  /**
   * Whether the check's `resource` label always names a whole service, such as a Pacemaker
   * group, and never one of the group's members.
   */
  readonly concernsService?: boolean;
  /**
   * The one-line summary of the alert, which states the fault in a few words. `{name}` stands
   * for the value of a label.
   */
  readonly summary: string;
  /** The consequence, in full sentences. `{name}` stands for the value of a label. */
  readonly impact: string;
  /** The alert is raised per exporter and keeps `instance`, instead of once per cluster. */
  readonly perInstance?: boolean;
  /** Checks whose failure explains this one, or makes its result unreliable. */
  readonly inhibitedBy?: readonly InhibitingCheckReference[];
  /**
   * The check reports a recent event, and keeps failing for a while after it. Such a problem
   * is listed apart, and is the headline only if no current problem is as severe.
   */
  readonly reportsPastEvent?: boolean;
  /**
   * Whether the event history records when the alert fired, and for how long. This is for a
   * fault that passes and has no event of its own, such as packet loss.
   */
  readonly isRecordedInHistory?: boolean;
  /** The fault often causes others, so it is listed first within its severity. */
  readonly isLikelyCause?: boolean;
  /**
   * How `may-reboot` refuses while this check fails, or why it does not. While a check that can
   * refuse cannot be evaluated, a reboot is not proven to be safe.
   */
  readonly rebootRefusal: CheckRebootRefusal | NoRebootRefusal;
}

/**
 * The fields of a health check that can differ between the forms of its fault, such as a link
 * that is down for one node pair or for a whole network.
 */
export type PerVariantCheckOverrides = Pick<CheckDefinition, 'summary'> &
  Partial<Omit<CheckDefinition, 'id' | 'variant' | 'severity' | 'perInstance'>>;

/** The definitions of a check's variants, by their names. */
export type VariantDefinitions<Label extends string, Variants> = {
  readonly [Name in keyof Variants]: CheckDefinition<
    Variants[Name] extends { labels: readonly (infer Own extends string)[] }
      ? Own
      : Label
  >;
};
