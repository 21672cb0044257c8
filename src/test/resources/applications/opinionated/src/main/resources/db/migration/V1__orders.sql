create table orders (article text not null);
