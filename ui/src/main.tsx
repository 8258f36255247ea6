import '@xterm/xterm/css/xterm.css';
import 'uplot/dist/uPlot.min.css';
import './theme/tokens.css';
import './theme/base.css';
import './theme/app.css';
import './cluster/cluster.css';
import './service/service.css';
import './form/form.css';
import './theme/page.css';
import './projects/projects.css';
import './history/history.css';
import './resources/resources.css';
import './lab/lab.css';
import { render } from 'preact';
import { App } from './app/app';

render(<App />, document.body);
