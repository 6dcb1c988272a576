// Preloaded into an exporter, to make every evaluation of its health checks throw.
import { AlertTracker } from '../../../dist/exporter/health/alert-tracker.js';

AlertTracker.prototype.update = () => {
  throw new Error('injected by the test');
};
