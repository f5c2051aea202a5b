// The web UI's entry point.  ui/app.js says which module does what.
import { start } from './ui/app.js';

start();
