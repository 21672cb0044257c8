// What language models add to the web UI; page/features.js describes the members.

import { answerText, streamed, thoughtText, withKnownModel } from './messages.js';
import * as models from './model-list.js';

const isModel = requirement => requirement.attribute === 'model';

export default {
  views: { models },
  pages: [['models', 'Models', { types: ['inference', 'pull-model'] }]],
  answerText,
  thoughtText,
  types: {
    inference: {
      example: withKnownModel,
      livePayload: streamed,
      isDerived: isModel,
      fallbackName: job => job.requirements?.hard.find(isModel)?.value,
    },
  },
};
