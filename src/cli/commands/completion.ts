import { Argument } from 'commander';
import type { CommandSpec } from '../command.js';
import { bashScript } from '../completion/bash.js';
import { fishScript } from '../completion/fish.js';
import { zshScript } from '../completion/zsh.js';
import { TEXT_OPTIONS } from '../options/common.js';

const SCRIPTS = { bash: bashScript, zsh: zshScript, fish: fishScript };

export const completionCommand: CommandSpec<typeof TEXT_OPTIONS> = {
  summary: 'print a shell completion script',
  description: 'Prints a script that completes commands, flags and paths.',
  argument: new Argument('<shell>', 'the shell').choices(Object.keys(SCRIPTS)),
  options: TEXT_OPTIONS,
  readOnly: { outputs: [] },
  examples: [
    '$ source <(malachi completion bash)      # in ~/.bashrc',
    '$ source <(malachi completion zsh)       # in ~/.zshrc, after compinit',
    '$ malachi completion fish > ~/.config/fish/completions/malachi.fish',
  ],
  exitCodes: {
    0: 'success',
    2: 'unknown shell',
  },
  async run({ output }, _, shell: keyof typeof SCRIPTS, program) {
    const { completionModel } = await import('../completion/model.js');
    await output.result(SCRIPTS[shell](completionModel(program)));
    return 0;
  },
};
